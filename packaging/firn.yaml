# Settings of firnd. Every setting has a default; see firn.yaml(5) or docs/reference/settings.md.
# firnd reads ~/.config/firn/firn.yaml or, if that is missing, /etc/firn/firn.yaml.
# "firnd --check-config" checks the file.

# data_dir: /var/lib/firn

# node:
#   name: attic

# http:
#   listen: [127.0.0.1:8420, "[::1]:8420"]
#   # Host names that clients use through a proxy. A forwarded port with another
#   # number (ssh -L 9000:127.0.0.1:8420) needs localhost:
#   allowed_hosts: [firn.example, localhost]
#   max_upload_bytes: 0

# nbd:
#   # The service has this socket by default; "" turns the NBD server off:
#   listen: unix:/run/firn-images/nbd.sock

# p2p:
#   listen: [0.0.0.0:8421, "[::]:8421"]
#   congestion: cubic
#   # If false, the node has no UDP socket and serves blobs over HTTP only:
#   enabled: true

# cluster:
#   # The service joins a cluster with the invitation in /etc/firn/join, and becomes its
#   # founder with the secret in /etc/firn/founder; see "firn help cluster prepare".
#   # Set this to true for the first start of the founder only:
#   bootstrap: false

# peers:
#   max_links: 32

# discovery:
#   # Known peers, as ID@ip:port, ID@host:port, ID or a ticket:
#   static: []
#   # Discover peers on the local network, with avahi-daemon and iroh's protocol:
#   mdns: {enabled: true}
#   lan: {enabled: true}
#   dns: {enabled: false, domains: [example.org]}
#   # Publish this node's addresses in the public BitTorrent DHT, and find peers there:
#   dht: {enabled: false}

# blobs:
#   max_size: 0

# transfers:
#   max_concurrent: 16

# log:
#   level: info
#   format: json
