is_healthy: |
  mariadb -NBe "show global status like 'wsrep%'" |
    grep -cxP 'wsrep_(cluster_size\t3|cluster_status\tPrimary|local_state_comment\tSynced)' | grep -x 3
