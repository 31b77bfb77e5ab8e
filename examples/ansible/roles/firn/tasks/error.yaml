# The client prints secrets only to standard output.
- name: Show the error that no_log has hidden
  ansible.builtin.fail:
    msg: "{{ failure.stderr | default(failure.msg, true) }}"
  vars:
    failure: "{{ ansible_failed_result.results | default([ansible_failed_result]) | select('failed') | first }}"
