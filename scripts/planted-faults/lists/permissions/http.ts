/** Faults that each remove one permission check of the HTTP API or of an operator action. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const HTTP = 'test/conformance/http/access-checks.test.ts'
const CONFIGURED = 'test/conformance/http/configured-access-checks.test.ts'
const DIAGNOSIS = 'packages/operations/src/findings/diagnosis.test.ts'
const RESTRICTIONS = 'test/conformance/entry/restrictions.test.ts'
const ALL_ROUTES = 'test/conformance/http/permissions.test.ts'
const MQTT_SESSIONS = 'test/conformance/http/mqtt-sessions.test.ts'
const MIGRATION = 'packages/migration/src/access-obstacles.test.ts'

export const HTTP_PERMISSION_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('permissions/migration', 'packages/migration/src/access-obstacles.ts', MIGRATION, {
    'reads-any-queue': ["!may('read', 'queue', name)", 'false'],
    'writes-to-any-exchange': ["!may('write', 'exchange', name)", 'false'],
    'declares-any-queue': ["!may('configure', 'queue', name)", 'false'],
    'binds-any-queue': ["!may('write', 'queue', name)", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/api.ts', HTTP, {
    'admits-an-untagged-user': ["requireTag(caller, 'management')", ''],
    'ignores-the-tag-of-a-route': ['requireTag(caller, endpoint.needs)', ''],
    'enters-any-vhost': ["'administrator') requireVhost(app, caller, vhost)", "'administrator') {}"],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/access/sign-in.ts', HTTP, {
    'logs-in-an-untagged-user': ["requireTag(await authenticate(app, request, credentials), 'management')", ''],
    'signs-in-an-untagged-user': ["requireTag(caller, 'management')", ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/lookups.ts', HTTP, {
    'lists-any-vhost': ['maySee(app, caller, name)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/action-endpoint.ts', HTTP, {
    'acts-on-any-queue': ['permittedQueue(call, permission.queue)', 'permittedQueue(call, undefined)'],
    'acts-on-any-exchange': ['if (permission.exchange !== undefined)', 'if (false)'],
    'acts-on-any-resource': ['permission.resources?.(parsed, call.app.metadata, queue) ?? []', '[]'],
    'reads-an-exclusive-queue': ["!hasTag(call.caller, 'administrator')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/permissions.ts', HTTP, {
    'imports-a-protected-user': ['changesUser && isProtected(call, command.name)', 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/auth/src/authorize.ts', HTTP, {
    'renames-without-all-permissions': ['[...onBothNames, ...toDeclare]', 'toDeclare'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/topology/change-queue.ts', ALL_ROUTES, {
    'declares-any-queue-on-another-node': [
      'permissionsToDeclareQueue(name, table, metadata.queue(vhost, name) === undefined)',
      '[]',
    ],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/topology/change-queue.ts', HTTP, {
    'changes-any-queue': [
      'permissionsToChangeQueue(queue, change.name ?? queue.name, plainToTable(change.arguments ?? {}))',
      '[]',
    ],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/messages/browse-messages.ts', HTTP, {
    'browses-any-queue': [
      "  permission: { tag: 'management', queue: 'read' },\n  run(place, { from",
      "  permission: { tag: 'management' },\n  run(place, { from",
    ],
    'shows-any-message': [
      "  permission: { tag: 'management', queue: 'read' },\n  async run(place, { index",
      "  permission: { tag: 'management' },\n  async run(place, { index",
    ],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/message-routes.ts', HTTP, {
    'publishes-part-of-a-batch': ["[{ kind: 'publish', name: exchange, routingKeys }]", '[]'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/moves/move-messages.ts', HTTP, {
    'moves-from-any-queue': ["queue: 'read',\n    resources", 'resources'],
    'moves-to-any-exchange': [
      "[{ kind: 'publish', name: to.name, routingKeys: to.routingKey === undefined ? [] : [to.routingKey] }]",
      '[]',
    ],
    'moves-to-any-queue': [', ...onQueue]', ']'],
    'lists-the-jobs-of-others': ['seesUser(context, job.user) && ', ''],
    'lists-the-jobs-of-any-vhost': ['seesVhost(context, job.vhost)', 'true'],
    'stops-the-job-of-another': ['!user.isAdministrator', 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/moves/waiting-messages.ts', HTTP, {
    'restores-from-any-queue': ["queue: 'read',\n    resources", 'resources'],
    'restores-to-any-queue': ['toPublishTo(originOf(name))', '[]'],
    'reads-any-schedule': [
      "browseMessages.input,\n  destroys: false,\n  permission: { tag: 'management', exchange: 'read' }",
      "browseMessages.input,\n  destroys: false,\n  permission: { tag: 'management' }",
    ],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/messages/transactions.ts', ALL_ROUTES, {
    'opens-any-transaction': [
      "SHOW_INPUT,\n  destroys: false,\n  permission: { tag: 'management', exchange: 'read' }",
      "SHOW_INPUT,\n  destroys: false,\n  permission: { tag: 'management' }",
    ],
    'decides-any-transaction': [", exchange: 'write'", ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/lists/client-actions.ts', HTTP, {
    'lists-the-connections-of-others': ["seesUser(context, row['user']) && ", ''],
    'lists-the-consumers-of-others': ["seesUser(context, users.get(String(row['channel_name']))) && ", ''],
    'lists-the-consumers-of-any-vhost': ["wanted.has(row['vhost'])", 'true'],
    'opens-the-connection-of-another': ['ok(row) : NOT_OWN', 'ok(row) : ok(row)'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/access/close-connections.ts', HTTP, {
    'closes-the-connections-of-another': ['user?.isAdministrator === false', 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/streams/stream-clients.ts', HTTP, {
    'lists-the-stream-clients-of-others': ['seesUser(context, user) && ', ''],
    'lists-the-stream-clients-of-any-vhost': ['wanted?.has(vhost) !== false', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/search/find-objects.ts', HTTP, {
    'finds-any-vhost': ['seesVhost(place, name)', 'true'],
    'finds-nodes': ['place.user?.isMonitor !== false', 'true'],
    'finds-users': ['place.user?.isAdministrator !== false', 'true'],
    'finds-the-connections-of-others': ['seesUser(place, user)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/queues/queue-clients.ts', HTTP, {
    'lists-the-holders-of-others': ['holders.filter(({ user }) => seesUser(context, user))', 'holders'],
    'lists-the-publishers-of-others': ['publishers.filter(({ user }) => seesUser(context, user))', 'publishers'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/previews/permission-check.ts', HTTP, {
    'checks-the-permissions-of-another': [', user: ({ user }) => user', ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/node-routes.ts', HTTP, {
    'shows-the-whole-overview': ["const isMonitor = hasTag(caller, 'monitoring')", 'const isMonitor = true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/user-routes.ts', HTTP, {
    'changes-a-protected-user': ['if (isProtected(call, name)) throw', 'if (false) throw'],
    'bulk-deletes-a-protected-user': ['!isProtected(call, name)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/access/own-permissions.ts', HTTP, {
    'shows-the-permissions-in-any-vhost': ['has_access || isMonitor', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/lists/applications.ts', HTTP, {
    'lists-the-applications-of-others': ["seesUser(context, row['user']) && ", ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/vhosts/vhost-settings.ts', HTTP, {
    'lists-all-vhosts': ['user?.isMonitor !== false', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/streams/super-stream-actions.ts', HTTP, {
    'configures-any-super-stream': [
      "{ access: 'configure', kind: 'exchange', name }, { access: 'read'",
      "{ access: 'read'",
    ],
    'binds-any-super-stream': ["{ access: 'read', kind: 'exchange', name }, ", ''],
    'declares-any-partition': ["{ access: 'configure', kind: 'queue', name: partitionName(name, key) },", ''],
    'binds-any-partition': ["{ access: 'write', kind: 'queue', name: partitionName(name, key) },", ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/topology/delete-super-stream.ts', HTTP, {
    'deletes-any-super-stream': ["[{ access: 'configure', kind: 'exchange', name }, ...onPartitions]", 'onPartitions'],
    'deletes-any-partition': [
      "[{ access: 'configure', kind: 'exchange', name }, ...onPartitions]",
      "[{ access: 'configure', kind: 'exchange', name }]",
    ],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/streams/group-actions.ts', HTTP, {
    'changes-any-group': ['streamRecords(metadata, vhost, stream) ?? []', '[]'],
    'lists-the-groups-of-any-vhost': [' && user?.seesVhost(record.vhost) !== false', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/moves/move-job.ts', HTTP, {
    'moves-any-routing-key': ['user === undefined || !isLimited', 'true'],
    'moves-any-cc-key': [' || extraKeys.some(isRefused)', ''],
    'moves-to-any-origin': ["return to.kind === 'exchange' ||", 'return true ||'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/moves/move-messages.ts', CONFIGURED, {
    'moves-to-the-origin-for-a-backend-user': ["return to.kind === 'origin'", 'return false'],
    'moves-to-a-topic-for-a-backend-user': ["?.type === 'topic'", "?.type === 'none'"],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/access/single-sign-on.ts', CONFIGURED, {
    'signs-in-an-untagged-token': ["!hasTag(caller, 'management')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/shovels/cluster-shovels.ts', CONFIGURED, {
    'lists-static-shovels-for-any-user': ['context.user?.isAdministrator !== false', 'true'],
    'lists-the-shovels-of-any-vhost': [' && seesVhost(context, vhost)', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/cluster/cluster-view.ts', CONFIGURED, {
    'names-the-endangered-queues-of-any-vhost': ['seesVhost(context, vhost)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/node/taken-messages.ts', HTTP, {
    'settles-the-messages-of-another': [' || batch.user !== user', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/findings/diagnosis.ts', DIAGNOSIS, {
    'diagnoses-the-holders-of-others': ['.filter(({ user }) => seesUser(user))', ''],
    'names-the-last-consumer-of-another': ['seesUser(consumer.user)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/metrics/metrics.ts', RESTRICTIONS, {
    'shows-metrics-without-the-tag': ["request), 'monitoring')", "request), 'management')"],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/permissions.ts', RESTRICTIONS, {
    'imports-an-operator-policy': ["command.kind === 'setOperatorPolicy'", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/mqtt/mqtt-sessions.ts', HTTP, {
    'lists-the-sessions-of-others': ['user?.isMonitor === false', 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/mqtt/mqtt-client.ts', MQTT_SESSIONS, {
    'shows-the-session-of-another-user': ['context.user?.isMonitor !== false', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/findings/diagnosis.ts', HTTP, {
    'lists-the-findings-of-any-vhost': [' && (user?.seesVhost(name) ?? true)', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/findings/mute-finding.ts', HTTP, {
    'mutes-any-finding': ['!isVisible || ', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/parameters/components.ts', HTTP, {
    'shovels-from-any-vhost': ['mayEnter(metadata, author, wanted)', 'true'],
    'shovels-as-any-user': ['forgesUserId(value, author)', 'false'],
    'mutes-through-a-parameter': ['!name.startsWith(MUTE_PREFIX)', 'true'],
  }),
]
