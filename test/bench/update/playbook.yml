# What `update all` does, for Ansible. Only the hosts' turns are serial, and every wait ends as soon as its condition holds.
- name: Prepare all hosts at once
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refresh the package lists
      ansible.builtin.apt:
        update_cache: true
    - name: Check dpkg and the disk, and list the security updates
      ansible.builtin.shell: |
        set -e
        test -z "$(dpkg --audit)"
        test $(df -m --output=avail /usr | tail -n 1) -ge 500
        pending=$(apt-get --simulate --with-new-pkgs upgrade)
        echo "$pending" | sed -nE 's/^Inst (\S+) \[\S+\] \((\S+) [^)]*-security.*/\1=\2/p'
      register: updates
      changed_when: false
    - name: Download them
      ansible.builtin.command: apt-get install -qy --download-only --no-remove --no-install-recommends {{ updates.stdout_lines | join(' ') }}
      when: updates.stdout != ''
    - name: Note the services that are running, and those that have failed
      ansible.builtin.shell: |
        systemctl show '*.service' --state running -p Id,UnitFileState |
          awk -v RS= '/State=(en|dis)abled(\n|$)/ && !/getty/' | sed -n 's/^Id=/running /p'
        systemctl show '*.service' --state failed -p Id | sed -n 's/^Id=/failed /p'
      register: units
      changed_when: false
    - name: Start the test writes
      ansible.builtin.command:
        cmd: python3 -
        stdin: "{{ lookup('file', 'write_probe.py') }}"
      environment:
        HAPROXIES: '{{ haproxies }}'
        PROXYSQLS: '{{ proxysqls }}'
        APP_PASSWORD: '{{ APP_PASSWORD }}'
        REDIS_PASSWORD: '{{ REDIS_PASSWORD }}'
        MARIADB_PASSWORD: '{{ MARIADB_PASSWORD }}'
      when: "'bastion' in group_names"
      async: 1800
      poll: 0
      register: probe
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
    - name: Refuse to abort long transactions
      ansible.builtin.shell: '{{ can_leave }}'
      when: can_leave is defined
      changed_when: false
    - name: Switch over
      ansible.builtin.shell: '{{ switch_over }}'
      when: "'primaries' in group_names"
      timeout: 60
    - name: Install the listed versions without restarting their services
      ansible.builtin.apt:
        name: '{{ updates.stdout_lines }}'
        install_recommends: false
        fail_on_autoremove: true
        policy_rc_d: 101
      when: updates.stdout != ''
      register: installation
    - name: Check that the cluster can still spare the host, and that it is no primary
      ansible.builtin.shell: |
        set -e
        {{ can_stop }}
        ! {{ is_primary }}
      when: can_stop is defined
      register: spare
      until: spare.rc == 0
      retries: 120
      delay: 1
      changed_when: false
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
    - name: Let a writer that was not rebooted take clients again
      ansible.builtin.command: mariadb -e 'set global wsrep_desync = OFF'
      when: "'mariadb' in group_names and 'primaries' in group_names and not required.stat.exists"
    - name: Start what was running before
      ansible.builtin.command: systemctl start {{ running_before }}
    - name: Wait until the host has rejoined and the cluster is healthy
      <<: *wait_until_healthy
    - name: Wait until both ProxySQLs have the node online
      ansible.builtin.shell: '{{ galera_is_online }}'
      delegate_to: '{{ item }}'
      loop: "{{ groups.proxysql if 'mariadb' in group_names else [] }}"
      register: online
      until: online.rc == 0
      retries: 120
      delay: 1
      changed_when: false
    - name: Check that the services have been up for 3 s, and that no other has failed
      ansible.builtin.shell: |
        set -e
        youngest() { systemctl show -P ActiveEnterTimestamp {{ running_before }} | grep . | date -f - +%s | sort -n | tail -n 1; }
        while [ $(($(date +%s) - $(youngest))) -lt 3 ]; do sleep 0.2; done
        test "$(systemctl is-active {{ running_before }} | sort -u)" = active
        systemctl show '*.service' --state failed -p Id | sed -n 's/^Id=/failed /p'
      register: broken
      failed_when: broken.rc != 0 or broken.stdout_lines is not subset(units.stdout_lines)
      changed_when: false
      timeout: 60

- name: Report on all hosts at once
  hosts: all
  gather_facts: false
  tasks:
    - name: Stop the test writes
      ansible.builtin.file:
        path: /run/write-probe
        state: absent
      when: probe is not skipped
    - name: Find programs that still run old code
      ansible.builtin.shell: |
        grep -lsP '^\S+ ..xp (\S+ +){3}/(?!memfd:|dev/).* \(deleted\)$' /proc/[0-9]*/maps | sed s/maps/comm/ | xargs -r sort -u
      register: old_code
      changed_when: false
    - name: Check that no confirmed write was lost
      ansible.builtin.async_status:
        jid: '{{ probe.ansible_job_id }}'
      when: probe is not skipped
      register: writes
      until: writes.finished
      retries: 30
      delay: 1
    - name: Show the result
      ansible.builtin.debug:
        msg:
          installed: '{{ updates.stdout_lines }}'
          rebooted: '{{ required.stat.exists }}'
          kept_files: "{{ installation.stdout_lines | default([]) | select('match', 'Configuration file') | list }}"
          old_code: '{{ old_code.stdout_lines }}'
          test_writes: '{{ writes.stdout_lines | default([]) }}'
