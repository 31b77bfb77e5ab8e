firn_client: /usr/local/bin/firn --url unix:/run/firn/firn.sock
# The tasks pipe this script into a shell, which needs no file transfer.
firn_script: "{{ lookup('ansible.builtin.file', 'node.sh') }}"
firn_retries: "{{ firn_join_timeout | int // 2 }}"

firn_is_member: "{{ 'firn_members' in group_names }}"
firn_needs_inviter: "{{ (firn_is_member or 'firn_consumers' in group_names) and not firn_invitation }}"

firn_all_settings: >-
  {{ firn_settings | combine(
       {'node.labels': firn_labels | dictsort | map('join', '=') | list} if firn_labels else {},
       {'trust.publishers': firn_publishers} if firn_publishers else {},
       {'store.quota': firn_quota} if firn_quota else {}) }}
# The files in /etc/firn that the role owns.
firn_files: "{{ 'firn.yaml' if firn_all_settings else '' }} {{ 'join' if firn_invitation else '' }}"
