"""One libtorrent host of fleet.mjs: default tuning, TCP and no encryption.

torrent.py FOLDER TORRENT
    Create TORRENT from FOLDER/disk.raw.
torrent.py FOLDER TORRENT ADDRESS PEER...
    Print "ready", wait for a line, fetch, print "done", and seed.
"""

import pathlib
import sys
import time

import libtorrent as lt  # type: ignore

PORT = 6881
PIECE_BYTES = 256 << 10


def create(folder, torrent):
    files = lt.file_storage()
    lt.add_files(files, f"{folder}/disk.raw")
    made = lt.create_torrent(files, PIECE_BYTES, lt.create_torrent.v1_only)
    lt.set_piece_hashes(made, folder)
    pathlib.Path(torrent).write_bytes(lt.bencode(made.generate()))


def fetch(folder, torrent, address, *peers):
    off = ("dht", "lsd", "upnp", "natpmp", "outgoing_utp", "incoming_utp")
    session = lt.session(
        {
            "listen_interfaces": f"{address}:{PORT}",
            "alert_mask": lt.alert.category_t.status_notification,
            **{f"enable_{name}": False for name in off},
        }
    )
    handle = session.add_torrent(
        {"ti": lt.torrent_info(torrent), "save_path": folder, "flags": 0}
    )
    while str(handle.status().state) not in ("downloading", "seeding"):
        time.sleep(0.1)
    print("ready", flush=True)
    input()
    for peer in peers:
        handle.connect_peer((peer, PORT))
    while not handle.status().is_seeding:
        session.wait_for_alert(500)
        session.pop_alerts()
    print("done", flush=True)
    input()


if len(sys.argv) == 3:
    create(*sys.argv[1:])
else:
    fetch(*sys.argv[1:])
