# The state of the whole cluster. These tasks run on one member.
- name: Configure access
  when: firn_password | string | length > 0 or firn_tokens | length > 0
  block:
    - name: Set the password, and enable remote access
      ansible.builtin.command:
        cmd: "{{ firn_client }} {{ item }} --cluster --json"
        stdin: "{{ firn_password | string }}"
      loop: [passwd, remote enable]
      register: firn_access
      changed_when: firn_access.rc == 0 and (firn_access.stdout | from_json).changed
      no_log: true
      when: firn_password | string | length > 0

    - name: Create the tokens
      ansible.builtin.include_tasks: token.yaml
      loop: "{{ firn_tokens | list }}"
  rescue:
    - name: Report the error
      ansible.builtin.import_tasks: error.yaml

- name: List the rollouts
  ansible.builtin.command: "{{ firn_client }} images rollout --json"
  register: firn_rules
  changed_when: false
  when: firn_rollouts | length > 0

- name: Create or change the rollouts
  ansible.builtin.command: >-
    {{ firn_client }} images rollout {{ item | quote }}
    {% for label in labels %} --where {{ label | quote }} {% else %} --all {% endfor %}
  loop: "{{ firn_rollouts | list }}"
  vars:
    labels: "{{ firn_rollouts[item] | dictsort | map('join', '=') | list }}"
    existing: >-
      {{ firn_rules.stdout_lines | map('from_json') | selectattr('name', '==', item.split(':') | first)
         | selectattr('channel', '==', item.split(':') | last) | list }}
  changed_when: true
  when: not existing or (existing[0].where or {}) | dictsort | map('join', '=') | list != labels
