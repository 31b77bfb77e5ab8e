# The node returns a token only once, so the directory comes first.
- name: Create the directory for tokens
  ansible.builtin.command:
    argv: [mkdir, -p, -m, "700", "{{ firn_token_dir }}"]
    creates: "{{ firn_token_dir }}"
  delegate_to: localhost
  vars: {ansible_become: false}

- name: Create the token {{ item }}
  ansible.builtin.command: >-
    {{ firn_client }} token new {{ item | quote }} --cluster --if-needed --json
    --scope {{ firn_tokens[item] | join(',') | quote }}
  register: firn_token
  changed_when: firn_token.rc == 0 and (firn_token.stdout | from_json).changed
  no_log: true

- name: Save the token {{ item }}
  ansible.builtin.copy:
    content: |
      export FIRN_URL={{ (firn_token.stdout | from_json).urls | join(',') | quote }}
      export FIRN_TOKEN={{ (firn_token.stdout | from_json).token | quote }}
    dest: "{{ firn_token_dir }}/{{ item }}.env"
    mode: "0600"
  delegate_to: localhost
  vars: {ansible_become: false}
  diff: false
  no_log: true
  when: firn_token is changed
