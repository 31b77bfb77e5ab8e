- name: Create the directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/etc/firn, "{{ firn_cache }}"]

# The settings and the invitation come first, because a node outside a cluster serves any peer.
- name: Write the settings
  ansible.builtin.copy:
    content: "{{ firn_settings | to_nice_yaml }}"
    dest: /etc/firn/firn.yaml
    mode: "0600"
  diff: false # they can contain secrets
  when: firn_settings | length > 0
  register: firn_settings_file

- name: Write the invitation
  ansible.builtin.copy:
    content: "{{ firn_invitation | trim }}\n"
    dest: /etc/firn/join
    mode: "0600"
  no_log: true
  when: firn_invitation | length > 0
  register: firn_invitation_file

- name: Copy the bundle
  ansible.builtin.copy:
    src: "{{ firn_bundle }}"
    dest: "{{ firn_cache }}/firn.tar.gz"
    mode: "0644"

# The checksums are written last, so that the next run repeats a failed installation.
- name: Install the bundle, unless it is installed
  ansible.builtin.shell:
    chdir: "{{ firn_cache }}"
    cmd: |
      set -e
      if sha256sum --status -c installed.sha256 2>/dev/null; then exit; fi
      rm -rf tree
      mkdir tree
      tar -xzf firn.tar.gz -C tree --strip-components=1 --no-same-owner
      tree/install
      rm -r tree
      sha256sum firn.tar.gz /usr/local/bin/firnd >installed.sha256
  register: firn_installer
  changed_when: firn_installer.stdout | length > 0

# The service reads both files only when it starts, and the installer has restarted it.
- name: Run the service
  ansible.builtin.systemd:
    name: firnd
    enabled: true
    state: "{{ 'restarted' if firn_files_changed and firn_installer is not changed else 'started' }}"
  vars:
    firn_files_changed: "{{ firn_settings_file is changed or firn_invitation_file is changed }}"
  when: not ansible_check_mode

- name: Wait until the node has joined
  ansible.builtin.command: /usr/local/bin/firn --url unix:/run/firn/firn.sock cluster ls --json
  register: firn_cluster
  until: firn_cluster.rc == 0 and (firn_cluster.stdout | from_json).join.state == 'joined'
  retries: "{{ firn_join_timeout | int // 2 }}"
  delay: 2
  changed_when: false
  when: firn_invitation | length > 0 and not ansible_check_mode
