# What `deploy redis` looks at on five deployed hosts, for Ansible: the same packages, files with content, owner and mode, and
# services. Each host's files lie at {{ sources }}/<host>/<path>, rendered before, so that no template has to be. What our scripts
# ask besides (running settings of Redis and Sentinel, ports, disks, who is master, 17 checks) it does not ask.
- name: Redis, Sentinel and HAProxy as they should be
  hosts: all
  gather_facts: false
  strategy: free
  vars:
    wanted:
      servers:
        packages: [redis-server, redis-sentinel]
        directories:
          - { path: /opt/keybuzz/redis/data, mode: '0750', owner: redis, group: redis }
          - { path: /etc/systemd/system/redis-server.service.d, mode: '0755', owner: root, group: root }
          - { path: /etc/systemd/system/redis-sentinel.service.d, mode: '0755', owner: root, group: root }
        files:
          - { path: /etc/sysctl.d/60-keybuzz-redis.conf, mode: '0644', owner: root, group: root }
          - { path: /etc/systemd/system/redis-server.service.d/keybuzz.conf, mode: '0644', owner: root, group: root }
          - { path: /etc/systemd/system/redis-sentinel.service.d/keybuzz.conf, mode: '0644', owner: root, group: root }
          - { path: /etc/redis/keybuzz.conf, mode: '0640', owner: redis, group: redis }
        written_by_the_services:
          - { path: /etc/redis/redis.conf, mode: '0640', owner: redis, group: redis }
          - { path: /etc/redis/sentinel.conf, mode: '0640', owner: redis, group: redis }
        services: [redis-server.service, redis-sentinel.service]
      proxies:
        packages: [haproxy]
        directories:
          - { path: /etc/haproxy/conf.d, mode: '0755', owner: root, group: root }
          - { path: /etc/systemd/system/haproxy.service.d, mode: '0755', owner: root, group: root }
          - { path: /etc/keybuzz, mode: '0755', owner: root, group: root }
          - { path: /usr/local/lib/keybuzz, mode: '0755', owner: root, group: root }
        files:
          - { path: /etc/systemd/system/haproxy.service.d/keybuzz.conf, mode: '0644', owner: root, group: root }
          - { path: /etc/haproxy/conf.d/00-base.cfg, mode: '0644', owner: root, group: root }
          - { path: /etc/haproxy/conf.d/40-redis.cfg, mode: '0640', owner: root, group: haproxy }
          - { path: /etc/haproxy/keybuzz.env, mode: '0644', owner: root, group: root }
          - { path: /usr/local/lib/keybuzz/script.py, mode: '0644', owner: root, group: root }
          - { path: /usr/local/lib/keybuzz/resp.py, mode: '0644', owner: root, group: root }
          - { path: /usr/local/lib/keybuzz/sentinels.py, mode: '0644', owner: root, group: root }
          - { path: /usr/local/lib/keybuzz/redis-update-master, mode: '0644', owner: root, group: root }
          - { path: /etc/keybuzz/redis-update-master.conf, mode: '0600', owner: root, group: root }
          - { path: /etc/systemd/system/keybuzz-redis-update-master.service, mode: '0644', owner: root, group: root }
          - { path: /etc/systemd/system/keybuzz-redis-update-master.timer, mode: '0644', owner: root, group: root }
        written_by_the_services: []
        services: [haproxy.service, keybuzz-redis-update-master.timer]
    mine: '{{ wanted[group_names[0]] }}'
  tasks:
    - name: Packages
      ansible.builtin.apt:
        name: '{{ mine.packages }}'
        state: present
        install_recommends: false
    - name: Directories
      ansible.builtin.file:
        path: '{{ item.path }}'
        state: directory
        owner: '{{ item.owner }}'
        group: '{{ item.group }}'
        mode: '{{ item.mode }}'
      loop: '{{ mine.directories }}'
    - name: Files
      ansible.builtin.copy:
        src: '{{ sources }}/{{ inventory_hostname }}{{ item.path }}'
        dest: '{{ item.path }}'
        owner: '{{ item.owner }}'
        group: '{{ item.group }}'
        mode: '{{ item.mode }}'
      loop: '{{ mine.files }}'
    - name: Files that Redis and Sentinel write themselves
      ansible.builtin.file:
        path: '{{ item.path }}'
        state: file
        owner: '{{ item.owner }}'
        group: '{{ item.group }}'
        mode: '{{ item.mode }}'
      loop: '{{ mine.written_by_the_services }}'
    - name: Services
      ansible.builtin.systemd_service:
        name: '{{ item }}'
        state: started
        enabled: true
      loop: '{{ mine.services }}'
