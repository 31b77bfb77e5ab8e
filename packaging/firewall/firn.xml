<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Firn</short>
  <description>Connections between Firn nodes: QUIC, and HTTPS where UDP is blocked. Discovery on the local network also needs the service mdns.</description>
  <port protocol="udp" port="8421"/>
  <port protocol="tcp" port="8421"/>
</service>
