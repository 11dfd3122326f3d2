addresses: "{{ groups[cluster] | map('extract', hostvars, 'ansible_host') | list }}"
