-- Lists the replicas of availability groups for `looksalive audit`. Run it on each primary, with
-- VIEW SERVER STATE and VIEW ANY DEFINITION, and save the result with the names of its columns.
-- A column that an older SQL Server lacks is taken from `older`.
SELECT g.name AS ag_name, r.replica_server_name, r.availability_mode_desc, r.failover_mode_desc,
    s.role_desc, s.connected_state_desc, s.synchronization_health_desc,
    c.database_name, d.synchronization_state_desc, c.is_failover_ready, d.is_suspended,
    (SELECT required_synchronized_secondaries_to_commit FROM sys.availability_groups
        WHERE group_id = g.group_id) AS required_synchronized_secondaries_to_commit
FROM (SELECT group_id, name FROM sys.availability_groups) AS g
CROSS JOIN (SELECT 0 AS required_synchronized_secondaries_to_commit, 0 AS is_distributed) AS older
JOIN sys.availability_replicas AS r ON r.group_id = g.group_id
LEFT JOIN sys.dm_hadr_availability_replica_states AS s ON s.replica_id = r.replica_id
LEFT JOIN sys.dm_hadr_database_replica_cluster_states AS c ON c.replica_id = r.replica_id
LEFT JOIN sys.dm_hadr_database_replica_states AS d
    ON d.replica_id = c.replica_id AND d.group_database_id = c.group_database_id
WHERE (SELECT is_distributed FROM sys.availability_groups WHERE group_id = g.group_id) = 0;
