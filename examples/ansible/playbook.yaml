# Deploys or upgrades Firn, and stops at the first host that fails; see docs/ansible.md.
- name: Deploy the members
  hosts: firn_members
  become: true
  serial: 1
  roles:
    - firn

- name: Deploy the other hosts
  hosts: firn_consumers:firn:!firn_members
  become: true
  serial: "{{ firn_serial | default(1) }}"
  any_errors_fatal: true
  roles:
    - firn

- name: Configure the cluster
  hosts: firn_members
  become: true
  gather_facts: false
  run_once: true
  tasks:
    - name: Configure access and rollouts
      ansible.builtin.import_role:
        name: firn
        tasks_from: cluster
      when: not ansible_check_mode
