# Installs or upgrades Firn on the hosts of the group "firn", one at a time; see docs/install.md.
- name: Install Firn and join the cluster
  hosts: firn
  become: true
  serial: 1
  roles:
    - firn
