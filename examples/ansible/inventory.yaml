# The deployment of docs/release.md. Replace the host names and PUBLIC_KEY; see docs/ansible.md.
firn:
  vars:
    ansible_pipelining: true
    firn_publishers: ["ci PUBLIC_KEY *"]
  children:
    firn_members:
      hosts:
        atlas:
        birch:
        cedar:
      vars:
        firn_password: "{{ vault_firn_password }}"
        firn_tokens:
          ci: ["images:read", "images:write", "configs:publish"]
        firn_rollouts:
          web:stable: {role: hv}
    firn_consumers:
      hosts:
        web1:
        web2:
      vars:
        firn_labels: {role: hv}
        firn_followers:
          nginx:
            path: /etc/nginx/conf.d
            check: nginx -t
            exec: >-
              old=$(pgrep -nx nginx); systemctl reset-failed nginx;
              systemctl reload-or-restart nginx && sleep 3 && test "$(pgrep -nx nginx)" != "$old"
            health: curl -fsS -m 5 -o /dev/null http://localhost/
