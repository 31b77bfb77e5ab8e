- name: Refuse a node that was removed or uses cluster.secret
  ansible.builtin.fail:
    msg: >-
      The membership of {{ inventory_hostname }} is "{{ (firn_cluster.stdout | from_json).state }}".
      Run `firn cluster join` on that host, or remove it from the inventory.
  when: (firn_cluster.stdout | from_json).state != 'none'

# The search ignores --limit. A new member also queries the other hosts, which are the only
# evidence of a cluster whose members were all wiped.
- name: Search the inventory for the cluster
  ansible.builtin.command:
    cmd: sh -s membership
    stdin: "{{ firn_script }}"
  delegate_to: "{{ item }}"
  loop: >-
    {{ (['firn_members', 'firn_consumers', 'firn'] if firn_is_member else ['firn_members'])
       | select('in', groups) | map('extract', groups) | flatten | unique
       | reject('==', inventory_hostname) | list }}
  register: firn_search
  ignore_unreachable: true
  changed_when: false
  failed_when: false
  # Within the loop, firn_search is the previous result. The first usable member ends the search.
  when: >-
    firn_search is not defined or firn_search is not skipped and
    (firn_search.stdout | default('{}', true) | from_json).get('keys', {}).get('state') != 'ready'

- name: Join the cluster, or create it if no host has one
  vars:
    responses: "{{ firn_search.results | selectattr('rc', 'defined') | selectattr('rc', '==', 0) | list }}"
    # Pairs of a host and its view of the cluster.
    views: "{{ responses | map(attribute='item') | zip(responses | map(attribute='stdout') | map('from_json')) | list }}"
    inviters: >-
      {{ views | selectattr('0', 'in', groups.firn_members | default([]))
         | selectattr('1.state', '==', 'member') | list }}
    possible_members: >-
      {{ firn_search.results | map(attribute='item')
         | difference(views | selectattr('1.state', '==', 'none') | map('first') | list) }}
  block:
    - name: Refuse to create a second cluster
      ansible.builtin.fail:
        msg: >-
          No host of firn_members can invite {{ inventory_hostname }}. Deploy or start a member.
          {% if possible_members %}No cluster was created, because these hosts do not respond or
          belong to a cluster: {{ possible_members | join(', ') }}.{% endif %}
      when: not inviters and (possible_members or not firn_is_member)

    - name: Create the cluster
      ansible.builtin.shell: "{{ firn_client }} cluster new -q --expires 1m >/dev/null"
      changed_when: true
      when: not inviters

    - name: Join through a member
      when: inviters | length > 0
      block:
        - name: Create an invitation for this host
          ansible.builtin.command: >-
            {{ firn_client }} cluster invite -q --expires 10m
            {{ '' if firn_is_member else '--consumer --replace' }}
          delegate_to: "{{ inviters[-1][0] if inviters else inventory_hostname }}"
          register: firn_code
          changed_when: true
          no_log: true

        - name: Join the cluster
          ansible.builtin.command:
            cmd: "{{ firn_client }} cluster join -"
            stdin: "{{ firn_code.stdout }}"
          changed_when: true
          no_log: true
      rescue:
        - name: Report the error
          ansible.builtin.import_tasks: error.yaml
