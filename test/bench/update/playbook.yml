# What `update all` does, for Ansible. Only the hosts' turns are serial, and every wait ends as soon as its condition holds.
- name: Prepare all hosts at once
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refresh the package lists
      ansible.builtin.apt:
        update_cache: true
    - name: Find the primaries
      ansible.builtin.shell: '{{ is_primary }}'
      when: is_primary is defined
      register: role
      failed_when: false
      changed_when: false
    - name: Put them last
      ansible.builtin.group_by:
        key: "{{ 'primaries' if role.rc | default(1) == 0 else 'others' }}"
      when: "'bastion' not in group_names"

- name: Update one host at a time
  hosts: others:primaries:bastion
  serial: 1
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the cluster can spare the host
      <<: &wait_until_healthy
        ansible.builtin.shell: '{{ is_healthy }}'
        when: is_healthy is defined
        register: health
        until: health.rc == 0
        retries: 120
        delay: 1
        changed_when: false
    - name: Switch over
      ansible.builtin.shell: '{{ switch_over }}'
      when: "'primaries' in group_names"
      timeout: 60
    - name: Install the packages without restarting their services
      ansible.builtin.apt:
        upgrade: safe
        policy_rc_d: 101
    - name: See whether the host needs a reboot
      ansible.builtin.stat:
        path: /run/reboot-required
      register: required
    - name: Prepare the reboot
      ansible.builtin.shell: '{{ before_reboot }}'
      when: required.stat.exists and before_reboot is defined
      timeout: 60
    - name: Reboot
      ansible.builtin.reboot:
      when: required.stat.exists
    - name: Wait until the host has rejoined and the cluster is healthy
      <<: *wait_until_healthy
