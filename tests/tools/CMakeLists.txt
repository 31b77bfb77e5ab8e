# Small programs that tests start beside the daemon.
add_executable(evil_provider evil_provider.c)
target_link_libraries(evil_provider PRIVATE firn_transfers)
target_link_options(evil_provider PRIVATE -Wl,--wrap=ngtcp2_crypto_encrypt_cb)

# Loaded into the daemon, which may be built with sanitizers that it does without.
add_library(ahead_clock MODULE ahead_clock.c)
target_compile_options(ahead_clock PRIVATE -fno-sanitize=all)
target_link_options(ahead_clock PRIVATE -fno-sanitize=all)

add_library(log_evictions MODULE log_evictions.c)
target_compile_options(log_evictions PRIVATE -fno-sanitize=all)
target_link_options(log_evictions PRIVATE -fno-sanitize=all)

add_library(slow_disk MODULE slow_disk.c)
target_compile_options(slow_disk PRIVATE -fno-sanitize=all)
target_link_options(slow_disk PRIVATE -fno-sanitize=all)

add_library(fail_flush MODULE fail_flush.c)
target_compile_options(fail_flush PRIVATE -fno-sanitize=all)
target_link_options(fail_flush PRIVATE -fno-sanitize=all)

add_library(fail_step MODULE fail_step.c)
target_compile_options(fail_step PRIVATE -fno-sanitize=all)
target_link_options(fail_step PRIVATE -fno-sanitize=all)

add_library(preempt MODULE preempt.c)
target_compile_options(preempt PRIVATE -fno-sanitize=all)
target_link_options(preempt PRIVATE -fno-sanitize=all)

add_executable(refuse refuse.c)

add_executable(discover discover.c)
target_link_libraries(discover PRIVATE firn_discovery PkgConfig::jansson)

add_executable(chatter chatter.c)
target_link_libraries(chatter PRIVATE firn_gossip PkgConfig::jansson)

add_executable(raw_peer raw_peer.c)
target_link_libraries(raw_peer PRIVATE firn_quic PkgConfig::jansson)

add_executable(embedded_node embedded_node.c)
target_link_libraries(embedded_node PRIVATE firn_lib)

add_executable(check_docs check_docs.c)
target_link_libraries(check_docs PRIVATE firn_documents)

add_executable(evil_doc_peer evil_doc_peer.c evil_doc_member.c)
target_link_libraries(evil_doc_peer PRIVATE firn_documents)

# The daemon itself, with functions replaced.
add_executable(evil_node evil_node.c ${PROJECT_SOURCE_DIR}/server/main.c)
target_link_libraries(evil_node PRIVATE firn_daemon)
target_link_options(evil_node PRIVATE
  -Wl,--wrap=record_write_links,--wrap=stream_send_copy)

add_executable(wan_link wan_link.c)

add_executable(make_zero_table make_zero_table.c)
target_link_libraries(make_zero_table PRIVATE firn_crypto)
