// The endpoints and ctl commands that do not follow from an action's declaration alone, each with its reason. Declare a
// new one with its action (packages/development/contributing.md): these lists may only shrink.
import { expect, test } from 'vitest'
import { requestNames } from '../../packages/control/src/adapter/action-command.ts'
import { HAND_WRITTEN_COMMANDS } from '../../packages/control/src/control-commands.ts'
import { ACTION_SPECS } from '../../packages/ctl/src/commands/actions/action-specs.ts'
import { HAND_WRITTEN_SPECS } from '../../packages/ctl/src/commands/command-table.ts'
import { SIGN_IN_ROUTES } from '../../packages/management/src/access/sign-in.ts'
import { HAND_WRITTEN_ROUTES, RESOURCES } from '../../packages/management/src/route-table.ts'
import { ACTIONS } from '../../packages/operations/src/index.ts'

const ENDPOINTS_MAX = 167
const COMMANDS_MAX = 172

/** An endpoint that has several paths is listed with the first. */
const ENDPOINTS = {
  "RabbitMQ's own route, with its shape and wording": `
    GET /overview, GET /cluster-name, PUT /cluster-name, GET /nodes, GET /nodes/:node, GET /nodes/:node/memory,
    GET /nodes/:node/memory/relative, GET /nodes/:node/memory/ets, GET /config/effective, GET /auth/attempts/:node,
    DELETE /auth/attempts/:node, GET /auth/attempts/:node/source, DELETE /auth/attempts/:node/source, DELETE /reset,
    DELETE /reset/:node, GET /feature-flags, PUT /feature-flags/:name/enable, POST /rebalance/queues, GET /extensions,
    GET /whoami, GET /deprecated-features, GET /deprecated-features/used, GET /health/checks/alarms,
    GET /health/checks/local-alarms, GET /health/checks/port-listener/:port,
    GET /health/checks/protocol-listener/:protocol, GET /health/checks/virtual-hosts,
    GET /health/checks/certificate-expiration/:within/:unit, GET /health/checks/node-is-mirror-sync-critical,
    GET /health/checks/node-is-quorum-critical, GET /health/checks/zone-is-critical,
    GET /health/checks/metadata-store/initialized, GET /health/checks/metadata-store/initialized/with-data,
    GET /health/checks/quorum-queues-without-elected-leaders/all-vhosts, GET /healthchecks/node,
    GET /healthchecks/node/:node, GET /version, GET /health/checks/is-in-service,
    GET /health/checks/below-node-connection-limit, GET /health/checks/ready-to-serve-clients,
    GET /health/checks/reached-target-cluster-size, GET /queues, GET /queues/:vhost/:name, PUT /queues/:vhost/:name,
    DELETE /queues/:vhost/:name, GET /queues/:vhost/:name/bindings, DELETE /queues/:vhost/:name/contents,
    POST /queues/:vhost/:name/actions, GET /queues/quorum/:vhost/:name/status,
    POST /queues/quorum/:vhost/:name/replicas/add, DELETE /queues/quorum/:vhost/:name/replicas/delete,
    POST /queues/quorum/replicas/on/:node/grow, DELETE /queues/quorum/replicas/on/:node/shrink, GET /stream/connections,
    GET /stream/connections/:vhost/:name, DELETE /stream/connections/:vhost/:name,
    GET /stream/connections/:vhost/:name/publishers, GET /stream/connections/:vhost/:name/consumers,
    GET /stream/:vhost/:name/tracking, PUT /stream/super-streams/:vhost/:name,
    DELETE /stream/super-streams/:vhost/:name, GET /exchanges, GET /exchanges/:vhost/:name, PUT /exchanges/:vhost/:name,
    DELETE /exchanges/:vhost/:name, GET /exchanges/:vhost/:name/bindings/source,
    GET /exchanges/:vhost/:name/bindings/destination, GET /bindings, GET /bindings/:vhost/e/:source/:kind/:destination,
    POST /bindings/:vhost/e/:source/:kind/:destination, GET /bindings/:vhost/e/:source/:kind/:destination/:props,
    DELETE /bindings/:vhost/e/:source/:kind/:destination/:props, POST /exchanges/:vhost/:name/publish,
    POST /queues/:vhost/:name/get, GET /aliveness-test/:vhost, GET /connections, GET /connections/:name,
    DELETE /connections/:name, GET /connections/:name/channels, GET /connections/:name/sessions,
    GET /connections/username/:user, DELETE /connections/username/:user, GET /channels, GET /channels/:name,
    GET /consumers, GET /vhosts, GET /vhosts/:name, PUT /vhosts/:name, DELETE /vhosts/:name,
    POST /vhosts/:name/deletion/protection, DELETE /vhosts/:name/deletion/protection, POST /vhosts/:vhost/start/:node,
    GET /users, GET /auth/hash_password/:password, GET /users/without-permissions, POST /users/bulk-delete,
    GET /users/:user, PUT /users/:user, DELETE /users/:user, GET /users/:user/permissions,
    GET /users/:user/topic-permissions, GET /permissions, GET /permissions/:vhost/:user, PUT /permissions/:vhost/:user,
    DELETE /permissions/:vhost/:user, GET /topic-permissions, GET /topic-permissions/:vhost/:user,
    PUT /topic-permissions/:vhost/:user, DELETE /topic-permissions/:vhost/:user,
    DELETE /topic-permissions/:vhost/:user/:exchange, GET /policies, GET /policies/:vhost/:name,
    PUT /policies/:vhost/:name, DELETE /policies/:vhost/:name, GET /operator-policies,
    GET /operator-policies/:vhost/:name, PUT /operator-policies/:vhost/:name, DELETE /operator-policies/:vhost/:name,
    GET /parameters, GET /parameters/:component/:vhost/:name, PUT /parameters/:component/:vhost/:name,
    DELETE /parameters/:component/:vhost/:name, GET /parameters/vhost-limits/:vhost/:name,
    PUT /parameters/vhost-limits/:vhost/:name, DELETE /parameters/vhost-limits/:vhost/:name,
    GET /parameters/operator_policy/:vhost/:name, PUT /parameters/operator_policy/:vhost/:name,
    DELETE /parameters/operator_policy/:vhost/:name, GET /global-parameters, GET /global-parameters/:name,
    PUT /global-parameters/:name, DELETE /global-parameters/:name, GET /vhost-limits, PUT /vhost-limits/:vhost/:limit,
    DELETE /vhost-limits/:vhost/:limit, GET /user-limits, PUT /user-limits/:user/:limit,
    DELETE /user-limits/:user/:limit, GET /definitions, POST /definitions, GET /shovels, GET /shovels/:vhost/:name,
    DELETE /shovels/:vhost/:name, DELETE /shovels/vhost/:vhost/:name/restart, GET /federation-links,
    GET /federation-links/state/down, DELETE /federation-links/vhost/:vhost/:id/:node/restart`,
  "RabbitMQ's shape of an overview, a queue, a rate, a page, a policy or a definitions file": `
    GET /vhosts/:vhost/overview, GET /stream/super-streams/:vhost/:name, GET /applications,
    GET /queues/:vhost/:name/publishers, GET /mqtt/sessions, POST /policy-preview/:vhost, POST /definitions-compare`,
  "RabbitMQ's wording of an invalid number or message property": `
    GET /queues/:vhost/:name/messages, GET /exchanges/:vhost/:name/scheduled, POST /exchanges/:vhost/:name/route`,
  'message bodies that are streamed, or pass through a session': `
    GET /queues/:vhost/:name/messages/:index, GET /mqtt/retained/:vhost/:name, POST /exchanges/:vhost/:name/messages,
    POST /queues/:vhost/:name/messages/take`,
  'authentication itself': `
    GET /auth, POST /login, GET /session, POST /session, DELETE /session,
    POST /session/provider`,
}

/** The hand-written endpoints that do not take their permission from an action. */
const OWN_PERMISSION = {
  "an AMQP method in a session of the caller, which checks it like any client's; ctl has no such command": `
    PUT /exchanges/:vhost/:name, POST /bindings/:vhost/e/:source/:kind/:destination,
    DELETE /bindings/:vhost/e/:source/:kind/:destination/:props, POST /exchanges/:vhost/:name/publish,
    POST /queues/:vhost/:name/get, GET /aliveness-test/:vhost, POST /exchanges/:vhost/:name/messages,
    POST /queues/:vhost/:name/messages/take`,
  'the rates that only the HTTP API samples':
    'GET /overview, GET /vhosts/:vhost/overview, DELETE /reset, DELETE /reset/:node',
  'a read that ctl does not have, or a constant response': `
    GET /cluster-name, GET /extensions, GET /whoami, GET /deprecated-features, GET /deprecated-features/used,
    GET /health/checks/virtual-hosts, GET /health/checks/metadata-store/initialized,
    GET /health/checks/metadata-store/initialized/with-data, GET /healthchecks/node, GET /healthchecks/node/:node`,
  'a read that also works while the application is stopped, over HTTP or in ctl; an action needs the application': `
    GET /config/effective, GET /auth/hash_password/:password, GET /version, GET /health/checks/is-in-service,
    GET /health/checks/below-node-connection-limit, GET /health/checks/ready-to-serve-clients,
    GET /health/checks/reached-target-cluster-size`,
  'authentication itself': ENDPOINTS['authentication itself'],
}
const OWN_PERMISSION_MAX = 35

const ONLY_PRINTING = 'declared by an action, except for a banner or a report that ctl prints'

/** On the node, in ctl, or both. The names that only occur in a request are included. */
const COMMANDS = {
  "RabbitMQ's own command, with its shape and wording": `
    activate_stream_consumer add_member add_replica add_super_stream add_user add_vhost alarms authenticate_user
    autocomplete await_online_nodes await_online_quorum_plus_one await_online_synchronized_mirror await_startup
    cancel_sync_queue certificates change_cluster_node_type change_password check_alarms check_certificate_expiration
    check_for_quorum_queues_without_an_elected_leader check_if_any_deprecated_features_are_used
    check_if_metadata_store_is_initialized check_if_metadata_store_is_initialized_with_data
    check_if_new_quorum_queue_replicas_have_finished_initial_sync check_if_node_is_mirror_sync_critical
    check_if_node_is_quorum_critical check_local_alarms check_port_connectivity check_port_listener
    check_protocol_listener check_running check_virtual_hosts cipher_suites clear_password clear_permissions
    clear_topic_permissions clear_user_limits clear_vhost_limits close_all_connections cluster_status
    command_line_arguments coordinator_status delete_member delete_queue delete_replica delete_shovel
    delete_super_stream delete_vhost drain enable_feature_flag environment erlang_cookie_hash eval export_definitions
    federation_status force_boot force_gc force_reset forget_cluster_node grow hash_password help hipe_compile
    import_definitions is_booting is_running join_cluster list_amqp10_connections list_bindings list_channels
    list_connections list_consumers list_deprecated_features list_exchanges list_feature_flags list_mqtt_connections
    list_network_interfaces list_node_auth_attempt_stats list_queues list_stomp_connections list_stream_connections
    list_stream_consumer_groups list_stream_consumers list_stream_group_consumers list_stream_publishers
    list_stream_tracking list_unresponsive_queues list_user_limits list_user_permissions list_user_topic_permissions
    list_vhost_limits list_vhosts list_web_mqtt_connections list_web_stomp_connections listeners log_location log_tail
    log_tail_stream memory_breakdown node_health_check os_env peek ping plugins post_upgrade purge_queue quorum_status
    rebalance reclaim_quorum_memory reconcile_vhosts rename_cluster_node report reset reset_node_auth_attempt_metrics
    reset_offset resolve_hostname restart_stream restart_vhost resume_listeners revive rotate_logs server_version
    set_disk_free_limit set_log_level set_operator_policy set_permissions set_permissions_globally set_policy
    set_topic_permissions set_user_limits set_vhost_limits set_vhost_tags set_vm_memory_high_watermark shrink shutdown
    start_app status stop stop_app stream_status suspend_listeners sync_queue tls_versions trace_off trace_on
    update_cluster_nodes update_vhost_metadata version wait`,
  "RabbitMQ's wording of a health check, a missing stream or an unknown node": `
    check_if_any_zone_is_critical compact_stream reset_stream_publisher transfer_leader truncate_stream`,
  'streamed data or progress': `
    backup backup_written list_backup restore cancel_scheduled_messages move_messages redrive
    restore_dropped`,
  'authentication itself': 'rotate_cookie',
  'changes a data directory without any node, so no action can run it': 'detach_copy',
  'declared by an action, but also runs while the application is starting': 'promote_standby',
  [ONLY_PRINTING]: 'cluster route',
  'declared by an action, but refuses a request without any change': 'change_queue',
  'a choice among the actions of @warren/migration, by its first argument': 'migrate',
  "no command: ctl's own question to a node whose application may be stopped": 'formation_state',
}

function listed(byReason: Readonly<Record<string, string>>, separator: RegExp): string[] {
  return Object.values(byReason)
    .flatMap((names) => names.trim().split(separator))
    .sort()
}

function handWrittenEndpoints(): Map<{ isStrict?: boolean; action?: string }, string> {
  const names = new Map()
  for (const [path, resource] of [...Object.values(HAND_WRITTEN_ROUTES), SIGN_IN_ROUTES].flatMap(Object.entries)) {
    for (const [method, endpoint] of Object.entries(resource)) {
      if (!names.has(endpoint)) names.set(endpoint, `${method} ${path}`)
    }
  }
  return names
}

test('every hand-written endpoint is listed with a reason', () => {
  const names = [...handWrittenEndpoints().values()].sort()
  expect(names).toEqual(listed(ENDPOINTS, /,\s+/))
  expect(names.length).toBeLessThanOrEqual(ENDPOINTS_MAX)
})

test("none of Warren's own endpoints is listed as RabbitMQ's", () => {
  const [ofRabbitmq] = Object.values(ENDPOINTS)
  const own = [...handWrittenEndpoints()].filter(([{ isStrict }]) => isStrict).map(([, name]) => name)
  expect(listed({ ofRabbitmq }, /,\s+/).filter((name) => own.includes(name))).toEqual([])
})

test('every endpoint takes its permission from an action, or is listed with a reason', () => {
  const names = [...handWrittenEndpoints()].filter(([{ action }]) => action === undefined).map(([, name]) => name)
  expect(names.sort()).toEqual(listed(OWN_PERMISSION, /,\s+/))
  expect(names.length).toBeLessThanOrEqual(OWN_PERMISSION_MAX)
})

test.each(COMMANDS[ONLY_PRINTING].split(' '))('ctl %s adds only printing to its declaration', (name) => {
  const [declared, adapted] = [ACTION_SPECS, HAND_WRITTEN_SPECS].map((specs) => specs.find((one) => one.name === name))
  const replaced = Object.keys(adapted).filter((part) => adapted[part] !== declared[part])
  expect(['banner', 'result']).toEqual(expect.arrayContaining(replaced))
})

test('every hand-written command is listed with a reason', () => {
  const declared = ACTIONS.flatMap(({ commands = [] }) => commands)
  const onNode = Object.keys(HAND_WRITTEN_COMMANDS).map(
    (name) => declared.find((command) => requestNames(command).includes(name))?.name ?? name,
  )
  const names = [...new Set([...onNode, ...HAND_WRITTEN_SPECS.map(({ name }) => name)])].sort()
  expect(names).toEqual(listed(COMMANDS, /\s+/))
  expect(names.length).toBeLessThanOrEqual(COMMANDS_MAX)
})

test('every route of an action that can destroy messages or access has a dry run', () => {
  const destroying = new Set(ACTIONS.filter(({ destroys }) => destroys === true).map(({ name }) => name))
  const without = Object.entries(RESOURCES).flatMap(([path, resource]) =>
    Object.entries(resource)
      .filter(([, { action, hasDryRun }]) => destroying.has(action) && hasDryRun !== true)
      .map(([method]) => `${method} ${path}`),
  )
  expect(without).toEqual([])
})
