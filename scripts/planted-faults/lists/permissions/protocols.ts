/** Faults that each remove one permission check of the client protocols. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const SESSION = 'packages/session/src/requests/grants.test.ts'
const MQTT = 'packages/mqtt/src/grants.test.ts'
const JMS = 'packages/amqp10/src/nodes/jms.test.ts'
const CACHE = 'packages/auth/src/cached-permissions.test.ts'

export const PROTOCOL_PERMISSION_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('permissions/session', 'packages/auth/src/authorize.ts', SESSION, {
    'declares-any-queue': ["!== 'longstr') return [configure]", "!== 'longstr') return []"],
    'dead-letters-an-unreadable-queue': ["{ access: 'read', kind: 'queue', name },", ''],
    'dead-letters-to-any-exchange': ["{ access: 'write', kind: 'exchange', name: exchange.value },", ''],
    'declares-any-exchange': ["= [{ access: 'configure', kind: 'exchange', name }]", '= []'],
    'forwards-from-an-unreadable-exchange': [
      "required.push({ access: 'read', kind: 'exchange', name })",
      'required.push()',
    ],
    'takes-any-alternate-exchange': ["{ access: 'write', kind: 'exchange', name: alternate.value }", ''],
    'takes-any-check-queue': ["{ access: 'write', kind: 'queue', name: checkQueue }", ''],
    'dead-letters-transactions-to-any-exchange': [
      "{ access: 'write', kind: 'exchange', name: deadLetterExchange }",
      '',
    ],
    'deletes-any-exchange': ["{ access: 'configure', kind: 'exchange', name: command.name }", ''],
    'binds-any-destination': ["{ access: 'write', kind: destination.kind, name: destination.name },", ''],
    'binds-any-source': ["{ access: 'read', kind: 'exchange', name: source },", ''],
    'binds-any-topic': ['...(isTopic ?', '...(false ?'],
    'publishes-to-any-exchange': ["if (!mayAccess(metadata, user, resource, 'write'))", 'if (false)'],
    'publishes-any-topic': ["? undefined : 'topicAccessRefused'", '? undefined : undefined'],
  }),
  ...faultsIn('permissions/session', 'packages/auth/src/principal.ts', SESSION, {
    'opens-the-queues-of-mqtt': ['!roleOf(resource.name).isAccessible', 'false'],
    'opens-the-schedule': ["!tags.includes('administrator')", 'false'],
    'checks-an-internal-queue-by-its-own-name': ['servedResource(resource.name)', 'undefined'],
    'ignores-internal-permissions': ['metadata.access.mayAccess(user, vhost, access, name)', 'true'],
    'ignores-internal-topic-permissions': [
      'metadata.access.mayAccessTopic(user, vhost, name, access, routingKey, clientId)',
      'true',
    ],
    'revokes-no-internal-permission': ['!hasPermission(metadata, user, vhost, permission)', 'false'],
  }),
  ...faultsIn('permissions/session', 'packages/auth/src/cached-permissions.ts', SESSION, {
    'publishes-in-a-lost-vhost': ['!this.#isLost(vhost) && ', ''],
    'keeps-the-answers-of-an-idle-connection': ['answer.allowed && answer.usedAtMs >= answer.atMs', 'false'],
  }),
  ...faultsIn('permissions/session', 'packages/auth/src/cached-permissions.ts', CACHE, {
    'uses-an-old-answer': ['USABLE_FACTOR = 1.25', 'USABLE_FACTOR = 2'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/client-login.ts', SESSION, {
    'enters-any-vhost': ['mayEnter(metadata, this.user, vhost)', 'true'],
    'reauthenticates-without-a-recheck': ['done(true)\n        this.#host.recheckPermissions()', 'done(true)'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/connection-timer.ts', SESSION, {
    'rechecks-nothing': ['connection.recheckPermissions()', '{}'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/requests/grants.ts', SESSION, {
    'delivers-in-a-lost-vhost': [' && !isVhostLost', ''],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/requests/channel-scope.ts', SESSION, {
    'trusts-a-check-of-stale-metadata': ['this.change(authorize,', 'this.change(() => command,'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/topology/queues.ts', SESSION, {
    'deletes-any-queue': ["scope.host.grants.authorize('configure', 'queue', name)", '{ name }'],
    'purges-any-queue': ["scope.host.grants.authorize('read', 'queue', name)", '{ name }'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/topology/lookups.ts', SESSION, {
    'lists-the-bindings-of-any-destination': ["grants.authorize('write', kind, name)", ''],
    'lists-the-bindings-of-any-source': ["grants.authorize('read', 'exchange', source)", ''],
    'attaches-to-any-target': ["scope.host.grants.authorize('write', 'exchange', exchange)", ''],
    'browses-any-queue': ["scope.host.grants.authorize('read', 'queue', name)", '{ name }'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/consuming/consumers.ts', SESSION, {
    'gets-from-any-queue': ["scope.host.grants.authorize('read', 'queue', name)", '{ name }'],
    'never-rechecks-a-consumer': ['scope.host.grants.hold(consumer, grants, this.#abort)', '{}'],
    'never-rechecks-a-reply-consumer': ['host.grants.hold(this.replyConsumer, [], this.#abort)', ''],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/consuming/consumers.ts', JMS, {
    'never-rechecks-a-topic': ['spec.binding !== undefined', 'false'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/consuming/stream-arguments.ts', SESSION, {
    'consumes-any-queue': ["grants.authorize('read', 'queue', first ?? spec.queue)", '{ name: first ?? spec.queue }'],
    'consumes-any-super-stream': ["grants.authorize('read', 'exchange', spec.queue)", ''],
    'consumes-any-partition': ['others.map(toReadQueue)', '[]'],
    'consumes-any-added-partition': ['done(added.ok)', 'done(true)'],
    'dead-letters-a-group-to-any-exchange': ["grants.push(host.grants.authorize('write', 'exchange', exchange))", ''],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/publishing/special-message.ts', SESSION, {
    'copies-to-any-topic': ['if (refusedKey !== undefined) return { refusedKey }', ''],
    'takes-any-user-id': ['if (scan.userIdStart >= 0)', 'if (false)'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/streams/stream-requests.ts', SESSION, {
    'declares-a-publisher-of-any-stream': [
      "this.scope.host.grants.authorize('write', 'queue', spec.stream)",
      '{ name: spec.stream }',
    ],
    'takes-a-reserved-publisher-name': ['isReservedPublisher(spec.name)', 'false'],
    'subscribes-to-any-stream': ['this.#authorizeRead(spec.stream)', '{ name: spec.stream }'],
    'stores-any-offset': ['this.#authorizeRead(streamName)', '{ name: streamName }'],
    'queries-any-offset': ['this.#authorizeRead(reference.stream)', '{ name: reference.stream }'],
    'shows-any-stream-statistics': ['this.#authorizeRead(name)', '{ name }'],
    'never-rechecks-a-stream-client': [
      "this.scope.host.grants.hold(user, [grant], () => user.end('accessRefused', 'accessRefused'))",
      '',
    ],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/streams/stream-publisher.ts', SESSION, {
    'appends-to-any-stream': ["host.grants.has({ access: 'write', kind: 'queue', name: this.spec.stream })", 'true'],
  }),
  ...faultsIn('permissions/session', 'packages/session/src/streams/super-streams.ts', SESSION, {
    'creates-any-super-stream': ["(['configure', 'read'] as const)", '[]'],
    'creates-any-partition': ["(['configure', 'write'] as const)", '[]'],
    'deletes-any-super-stream': ["grants.authorize('configure', 'exchange', name)", ''],
    'deletes-partitions-before-all-are-checked': ['grants.authorizeAll(partitions.map(', 'void (partitions.map('],
    'lists-any-partitions': ["scope.host.grants.authorize('read', 'exchange', name)", '{}'],
    'routes-in-any-super-stream': ['  visiblePartitions(scope, name)\n', ''],
  }),
  ...faultsIn('permissions/mqtt', 'packages/mqtt-state/src/rules/permissions.ts', MQTT, {
    'uses-any-session': ['return this.#session.grants.check([', 'return ok(['],
    'uses-a-session-without-configure': [
      "return this.#session.grants.check([\n      { access: 'configure', kind: 'queue', name },",
      'return this.#session.grants.check([',
    ],
    'uses-a-session-without-read': ["{ access: 'read', kind: 'queue', name },\n    ])", '])'],
    'subscribes-without-configure': [
      "= this.#session.grants.check([\n      { access: 'configure', kind: 'queue', name },",
      '= this.#session.grants.check([',
    ],
    'subscribes-without-read': [
      "{ access: 'read', kind: 'queue', name },\n      { access: 'write'",
      "{ access: 'write'",
    ],
    'joins-any-shared-subscription': ['isShared(filter) ? sharedQueueName(filter) : sessionQueue', 'sessionQueue'],
    'subscribes-without-write': ["{ access: 'write', kind: 'queue', name },", ''],
    'subscribes-to-any-exchange': ["{ access: 'read', kind: 'exchange', name: exchange },", ''],
    'subscribes-to-any-topic': [
      "{ access: 'read', kind: 'topic', name: exchange, routingKey: permissionKey(filter, this.#space) },",
      '',
    ],
    'retains-without-permission': [
      'if (!decision.ok) return decision',
      'if (!decision.ok) return ok({ content, grants: [] })',
    ],
    'retains-any-topic': ["required.push({ access: 'write', kind: 'topic', name, routingKey })", '{}'],
    'sends-a-will-to-an-internal-exchange': ['if (outcome !== undefined)', 'if (false)'],
  }),
  ...faultsIn('permissions/mqtt', 'packages/auth/src/authorize.ts', MQTT, {
    'retains-for-an-internal-exchange': ['if (record.internal)', 'if (false)'],
  }),
  ...faultsIn('permissions/mqtt', 'packages/mqtt-state/src/open-session.ts', MQTT, {
    'resumes-any-subscription': ['client.end(refusal.error)', '{}'],
  }),
  ...faultsIn('permissions/mqtt', 'packages/mqtt-state/src/subscriptions.ts', MQTT, {
    'never-rechecks-a-filter': ['session.grants.hold(filter, subscription.grants, this.#revoked)', ''],
  }),
  ...faultsIn('permissions/mqtt', 'packages/mqtt-state/src/mqtt-client.ts', MQTT, {
    'stays-in-a-lost-vhost': ['this.session.grants.hold(this, [], (error) => this.end(error))', ''],
    'takes-over-before-the-check': ['const refusal = sessionRefusal(this)', 'const refusal = undefined'],
    'stores-any-session': ['this.mayStoreSession = mayStore', ''],
    'sends-any-last-message': [
      'next, first) : next()',
      'next, first) : publisher.publish(this.space, first.content, next, first)',
    ],
  }),
  ...faultsIn('permissions/mqtt', 'packages/mqtt-state/src/cluster/wills.ts', MQTT, {
    'publishes-any-will': [
      'this.#check({ ...own.will, content: this.#stampedContent(key, own.will) }, ',
      'void ((decided) => decided({ ok: true, value: own.will }))(',
      'WILL-4',
    ],
    'copies-a-revoked-will': ['if (!isPermitted) return []', '', 'WILL-4'],
    'adopts-any-will': ['user?.isInternal !== true', 'true'],
  }),
  ...faultsIn('permissions/mqtt', 'packages/session/src/broker.ts', MQTT, {
    'keeps-the-will-of-a-deleted-user': ['for (const extension of this.#extensions) extension.userDeleted(name)', ''],
  }),
]
