/** Faults that each remove one permission check of the HTTP API or of an operator action. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const HTTP = 'test/conformance/http/access-checks.test.ts'
const CONFIGURED = 'test/conformance/http/configured-access-checks.test.ts'
const DIAGNOSIS = 'packages/operations/src/findings/diagnosis.test.ts'
const RESTRICTIONS = 'test/conformance/entry/restrictions.test.ts'
const ALL_ROUTES = 'test/conformance/http/permissions.test.ts'
const MQTT_SESSIONS = 'test/conformance/http/mqtt-sessions.test.ts'
const MIGRATION = 'packages/migration/src/migration-plan.test.ts'

export const HTTP_PERMISSION_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('permissions/migration', 'packages/migration/src/migration-plan.ts', MIGRATION, {
    'reads-any-queue': ["!may('read', 'queue', name)", 'false'],
    'writes-to-any-exchange': ["!may('write', 'exchange', name)", 'false'],
    'declares-any-queue': ["!may('configure', 'queue', name)", 'false'],
    'binds-any-queue': ["!may('write', 'queue', name)", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/api.ts', HTTP, {
    'admits-an-untagged-user': ["requireTag(caller, 'management')", ''],
    'ignores-the-tag-of-a-route': ['requireTag(caller, endpoint.needs)', ''],
    'enters-any-vhost': ['requireVhost(app, caller, vhost)', '{}'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/access/sign-in.ts', HTTP, {
    'logs-in-an-untagged-user': ["requireTag(await authenticate(app, request, credentials), 'management')", ''],
    'signs-in-an-untagged-user': ["requireTag(caller, 'management')", ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/lookups.ts', HTTP, {
    'lists-any-vhost': ['maySee(app, caller, name)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/action-endpoint.ts', HTTP, {
    'acts-on-any-queue': ['permittedQueue(call, action.permission.queue)', 'permittedQueue(call, undefined)'],
    'reads-an-exclusive-queue': ["!hasTag(call.caller, 'administrator')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/endpoint/permissions.ts', HTTP, {
    'imports-a-protected-user': ['changesUser && isProtected(call, command.name)', 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/broker/src/auth/authorize.ts', HTTP, {
    'renames-without-all-permissions': ['[...onBothNames, ...toDeclare]', 'toDeclare'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/queue-routes.ts', ALL_ROUTES, {
    'declares-any-queue-on-another-node': ['permissionsToDeclareQueue(name, queue.arguments, isNew)', '[]'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/queue-routes.ts', HTTP, {
    'changes-any-queue': [
      'await requirePermissions(call, permissionsToChangeQueue(',
      'void (permissionsToChangeQueue(',
    ],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/browse-routes.ts', HTTP, {
    'browses-any-queue': [
      "messagesPage(call, await permittedQueue(call, 'read'))",
      'messagesPage(call, await permittedQueue(call))',
    ],
    'shows-any-message': [
      "const record = await permittedQueue(call, 'read')",
      'const record = await permittedQueue(call)',
    ],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/message-routes.ts', HTTP, {
    'publishes-part-of-a-batch': ['await requirePublish(call, exchange, outgoing.flatMap(routingKeysOf))', ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/move-routes.ts', HTTP, {
    'moves-from-any-queue': ["'read')\n  const to =", 'undefined)\n  const to ='],
    'moves-to-any-exchange': ['await requirePublish(call, exchange,', 'void (call, exchange,'],
    'moves-to-any-queue': ["await requireAccess(call, 'write', 'queue', to.name)", '{}'],
    'restores-from-any-queue': ["'read')\n  await requireTarget", 'undefined)\n  await requireTarget'],
    'restores-to-any-queue': ["await requireTarget(call, { kind: 'queue', name: record.name })", ''],
    'reads-any-schedule': ["await requireAccess(call, 'read', 'exchange', exchange.name)", ''],
    'lists-the-jobs-of-others': ['isVisible(job.user) && ', ''],
    'lists-the-jobs-of-any-vhost': ['maySee(call.app, call.caller, job.vhost as VhostName)', 'true'],
    'stops-the-job-of-another': ["!hasTag(call.caller, 'administrator')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/transaction-routes.ts', HTTP, {
    'opens-any-transaction': ["await requireAccess(call, access, 'exchange', exchange.name)", ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/client-routes.ts', HTTP, {
    'lists-the-connections-of-others': ["isVisible(row['user']) && ", ''],
    'lists-the-consumers-of-others': ["isVisible(users.get(String(row['channel_name']))) && ", ''],
    'lists-the-consumers-of-any-vhost': ["vhosts.has(row['vhost'])", 'true'],
    'opens-the-connection-of-another': ['hasTag(call.caller, seeing)', 'true'],
    'closes-the-connections-of-another': ["!hasTag(call.caller, 'administrator')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/streams/stream-client-routes.ts', HTTP, {
    'lists-the-stream-clients-of-others': ["isVisible(row['user']) &&", ''],
    'lists-the-stream-clients-of-any-vhost': ["vhosts.has(row['vhost'])", 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/insight/finding-routes.ts', HTTP, {
    'finds-any-vhost': ['maySee(app, caller, vhost)', 'true'],
    'finds-nodes': ["hasTag(caller, 'monitoring')", 'true'],
    'finds-users': ["hasTag(caller, 'administrator')", 'true'],
    'finds-the-connections-of-others': ['seesConnection: seesUser(call)', 'seesConnection: () => true'],
    'lists-the-holders-of-others': ['holders.filter(({ user }) => isVisible(user))', 'holders'],
    'lists-the-publishers-of-others': ['queueOf(call))).filter(({ user }) => isVisible(user))', 'queueOf(call)))'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/insight/preview-routes.ts', HTTP, {
    'checks-the-permissions-of-another': ["!hasTag(caller, 'administrator')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/node-routes.ts', HTTP, {
    'shows-the-whole-overview': ["const isMonitor = hasTag(caller, 'monitoring')", 'const isMonitor = true'],
    'counts-the-connections-of-others': ['isVisible(user) && ', ''],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/user-routes.ts', HTTP, {
    'changes-a-protected-user': ['if (isProtected(call, name)) throw', 'if (false) throw'],
    'bulk-deletes-a-protected-user': ['!isProtected(call, user)', 'true'],
    'shows-the-permissions-in-any-vhost': ["hasTag(call.caller, 'monitoring')", 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/vhost-routes.ts', HTTP, {
    'lists-all-vhosts': ["hasTag(call.caller, 'monitoring')", 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/streams/super-stream-actions.ts', HTTP, {
    'configures-any-super-stream': ["['configure', 'exchange', name],\n", ''],
    'binds-any-super-stream': ["['read', 'exchange', name],", ''],
    'declares-any-partition': ["['configure', 'queue', queue],", ''],
    'binds-any-partition': ["['write', 'queue', queue],", ''],
    'deletes-any-super-stream': ["[['configure', 'exchange', name], ...needed]", 'needed'],
    'deletes-any-partition': ['name], ...needed]', 'name]]'],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/streams/group-actions.ts', HTTP, {
    'changes-any-group': ['if (!allowed.ok) return allowed', ''],
    'lists-the-groups-of-any-vhost': [' && user?.seesVhost(record.vhost) !== false', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/moves/move-job.ts', HTTP, {
    'moves-any-routing-key': ['user === undefined || !isLimited', 'true'],
    'moves-any-cc-key': [' || extraKeys.some(isRefused)', ''],
    'moves-to-any-origin': ["return to.kind === 'exchange' ||", 'return true ||'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/messages/move-routes.ts', CONFIGURED, {
    'moves-to-the-origin-for-a-backend-user': ["to.kind === 'origin' || ", ''],
    'moves-to-a-topic-for-a-backend-user': ["app.metadata.exchange(vhost, exchange)?.type === 'topic'", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/access/single-sign-on.ts', CONFIGURED, {
    'signs-in-an-untagged-token': ["!hasTag(caller, 'management')", 'false'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/links/shovel-routes.ts', CONFIGURED, {
    'lists-static-shovels-for-any-user': ["call.caller.user.tags.includes('administrator')", 'true'],
    'lists-the-shovels-of-any-vhost': ['vhosts.has(vhost)', 'true'],
  }),
  ...faultsIn('permissions/http', 'packages/management/src/routes/node-routes.ts', CONFIGURED, {
    'names-the-endangered-queues-of-any-vhost': ['maySee(call.app, call.caller, vhost)', 'true'],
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
    'mutes-any-finding': ['!isVisible || ', ''],
  }),
  ...faultsIn('permissions/http', 'packages/operations/src/parameters/components.ts', HTTP, {
    'shovels-from-any-vhost': ['mayEnter(metadata, author, wanted)', 'true'],
    'shovels-as-any-user': ['forgesUserId(value, author)', 'false'],
    'mutes-through-a-parameter': ['!name.startsWith(MUTE_PREFIX)', 'true'],
  }),
]
