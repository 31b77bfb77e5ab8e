- name: Validate the settings
  ansible.builtin.command:
    cmd: sh -s check {{ firn_files }}
    stdin: "{{ firn_script }}"
    chdir: "{{ firn_cache }}"
  register: firn_pending
  changed_when: false

# A restart does no harm to a stopped node, or to a cluster that has no majority already.
- name: Wait until the other voters have a majority without this member
  ansible.builtin.command: "{{ firn_client }} cluster ls --json"
  register: firn_before
  vars:
    view: "{{ firn_before.stdout | default('{}', true) | from_json }}"
    voters: "{{ view.get('keys', {}).voters | default([]) }}"
    is_safe: >-
      {{ voters | length < 3 or view['keys'].state != 'ready' or
         view.members | rejectattr('self') | selectattr('id', 'in', voters)
         | selectattr('state', '==', 'online') | list | length > voters | length / 2 }}
  until: is_safe
  retries: "{{ firn_retries }}"
  delay: 2
  changed_when: false
  failed_when: not is_safe
  when: firn_is_member and firn_pending.stdout | length > 0

- name: Install the bundle and the settings, and restart the node
  ansible.builtin.command:
    cmd: sh -s apply {{ firn_files }}
    stdin: "{{ firn_script }}"
    chdir: "{{ firn_cache }}"
  changed_when: true
  when: firn_pending.stdout | length > 0

- name: Read the membership, and wait for a join with firn_invitation
  ansible.builtin.command: "{{ firn_client }} cluster ls --json"
  register: firn_cluster
  until: firn_cluster.rc == 0 and (firn_needs_inviter or (firn_cluster.stdout | from_json).join.state == 'joined')
  retries: "{{ firn_retries }}"
  delay: 2
  changed_when: false
  when: firn_needs_inviter or firn_invitation | length > 0

- name: Join or create the cluster
  ansible.builtin.include_tasks: join.yaml
  when: firn_needs_inviter and (firn_cluster.stdout | from_json).state != 'member'

# The read succeeds only if this member reaches the leader and has caught up.
- name: Wait until the member can read consistent keys
  ansible.builtin.command: "{{ firn_client }} kv ls -q firn/rollouts/"
  register: firn_keys
  until: firn_keys.rc == 0
  retries: "{{ firn_retries }}"
  delay: 2
  changed_when: false
  when: firn_is_member
