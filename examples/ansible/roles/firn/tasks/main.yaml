- name: Require one member at a time
  ansible.builtin.fail:
    msg: "A play for the group firn_members needs `serial: 1`."
  when: ansible_play_batch | intersect(groups.firn_members | default([])) | length > 1

- name: Create the directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/etc/firn/follow, "{{ firn_cache }}/staged"]

- name: Copy the settings
  ansible.builtin.copy:
    content: "{{ firn_all_settings | to_nice_yaml }}"
    dest: "{{ firn_cache }}/staged/firn.yaml"
    mode: "0600"
  diff: false # they can contain secrets
  when: firn_all_settings | length > 0

- name: Copy the invitation
  ansible.builtin.copy:
    content: "{{ firn_invitation | trim }}\n"
    dest: "{{ firn_cache }}/staged/join"
    mode: "0600"
  no_log: true
  when: firn_invitation | length > 0

- name: Copy the bundle
  ansible.builtin.copy:
    src: "{{ firn_bundle }}"
    dest: "{{ firn_cache }}/firn.tar.gz"
    mode: "0644"

- name: Run the node
  ansible.builtin.import_tasks: node.yaml
  when: not ansible_check_mode

- name: Configure the followers
  ansible.builtin.template:
    src: follower.env.j2
    dest: /etc/firn/follow/{{ item }}.env
    mode: "0600"
  diff: false # their commands can contain secrets
  loop: "{{ firn_followers | list }}"

- name: Start new and outdated followers
  ansible.builtin.command:
    argv: "{{ ['sh', '-s', 'follow'] + firn_followers | list }}"
    stdin: "{{ firn_script }}"
  register: firn_started
  changed_when: firn_started.stdout | length > 0
  when: not ansible_check_mode
