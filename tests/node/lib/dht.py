"""A private DHT of libtorrent nodes: dht.py IP COUNT

Prints the nodes' addresses as one line of JSON. Then, for each input line
"KEY TEXT", waits until libtorrent has found and verified an item of the public
key KEY (in hex) that contains TEXT, and prints the item.
"""
import json
import sys
import time

import libtorrent as lt  # type: ignore


def start(ip):
    return lt.session({
        "listen_interfaces": f"{ip}:0",
        # Never contact the public DHT or a router.
        "dht_bootstrap_nodes": "",
        "enable_lsd": False,
        "enable_upnp": False,
        "enable_natpmp": False,
        # All nodes share one address.
        "dht_restrict_routing_ips": False,
        "dht_restrict_search_ips": False,
        "dht_block_ratelimit": 100000,
        "dht_upload_rate_limit": 10000000,
        "alert_mask": lt.alert.category_t.dht_notification
        | lt.alert.category_t.status_notification,
    })


def wait_for(session, is_wanted):
    while True:
        session.wait_for_alert(1000)
        for alert in session.pop_alerts():
            if is_wanted(alert):
                return alert


def udp_port(session):
    return wait_for(session, lambda a: isinstance(a, lt.listen_succeeded_alert)
                    and a.socket_type == lt.socket_type_t.udp).port


def known_nodes(session):
    session.post_dht_stats()
    stats = wait_for(session, lambda a: isinstance(a, lt.dht_stats_alert))
    return sum(bucket["num_nodes"] for bucket in stats.routing_table)


def find(session, key, text):
    """Does not wait for the end of a lookup, which can take 15 seconds:
    libtorrent also queries read-only clients that have stored an item."""
    while True:
        session.dht_get_mutable_item(key, b"")
        time.sleep(0.1)
        for alert in session.pop_alerts():
            if (isinstance(alert, lt.dht_mutable_item_alert) and alert.seq > 0
                    and text in alert.item["value"]):
                return {"seq": alert.seq, "value": alert.item["value"].hex()}


def main():
    ip, count = sys.argv[1], int(sys.argv[2])
    sessions = [start(ip) for _ in range(count)]
    ports = [udp_port(session) for session in sessions]
    for session in sessions:
        while known_nodes(session) < min(8, count - 1):
            for port in ports:
                session.add_dht_node((ip, port))
            time.sleep(0.02)
    print(json.dumps([f"{ip}:{port}" for port in ports]), flush=True)
    for line in sys.stdin:
        key, text = line.split()
        item = find(sessions[-1], bytes.fromhex(key), text.encode())
        print(json.dumps(item), flush=True)


main()
