// What each route and method of the HTTP API requires. A route without a row here fails permissions.test.ts.

export type Tag = 'nobody' | 'management' | 'monitoring' | 'policymaker' | 'administrator'

export interface Row {
  /** `GET /queues/:vhost` */
  readonly route: string
  readonly tag: Tag
  /** Warren's own routes refuse unknown input; RabbitMQ's ignore it. */
  readonly isOwn: boolean
  /** `read q`: each is necessary, and together they suffice. */
  readonly permissions: readonly string[]
  readonly body?: unknown
  /** Path parameters other than the usual ones. */
  readonly parameters?: Readonly<Record<string, string>>
}

/** Each line is `METHOD... PATH`. */
function rows(tag: Tag, isOwn: boolean, lines: string): Row[] {
  return lines
    .trim()
    .split('\n')
    .flatMap((line) => {
      const words = line.trim().split(' ')
      return words.slice(0, -1).map((method) => ({ route: `${method} ${words.at(-1)}`, tag, isOwn, permissions: [] }))
    })
}

const BY_TAG: readonly Row[] = [
  ...rows(
    'management',
    false,
    `GET /stream/connections
    GET /stream/connections/:vhost
    GET DELETE /stream/connections/:vhost/:name
    GET /stream/connections/:vhost/:name/publishers
    GET /stream/connections/:vhost/:name/consumers
    GET /stream/publishers
    GET /stream/publishers/:vhost
    GET /stream/publishers/:vhost/:queue
    GET /stream/consumers
    GET /stream/consumers/:vhost
    GET /stream/:vhost/:name/tracking`,
  ),
  ...rows(
    'management',
    true,
    `GET /queues/:vhost/:name/stream
    GET /stream/super-streams
    GET /stream/super-streams/:vhost
    GET /stream/super-streams/:vhost/:name
    GET /stream-groups
    GET /stream-groups/:vhost
    GET /stream-groups/:vhost/:name`,
  ),
  ...rows(
    'nobody',
    false,
    `GET /version
    GET /health/checks/is-in-service
    GET /health/checks/ready-to-serve-clients
    GET /health/checks/below-node-connection-limit
    GET /health/checks/reached-target-cluster-size`,
  ),
  ...rows(
    'management',
    false,
    `GET /overview
    GET /cluster-name
    GET /extensions
    GET /whoami
    GET /deprecated-features
    GET /deprecated-features/used
    GET /queues
    GET /queues/detailed
    GET /queues/:vhost
    GET /queues/:vhost/:name
    GET /queues/:vhost/:name/bindings
    GET /queues/quorum/:vhost/:name/status
    GET /exchanges
    GET /exchanges/:vhost
    GET /exchanges/:vhost/:name
    GET /exchanges/:vhost/:name/bindings/source
    GET /exchanges/:vhost/:name/bindings/destination
    GET /bindings
    GET /bindings/:vhost
    GET /bindings/:vhost/e/:source/:kind/:destination
    GET /bindings/:vhost/e/:source/:kind/:destination/:props
    GET /connections
    GET DELETE /connections/:name
    GET /connections/:name/channels
    GET /connections/:name/sessions
    GET /connections/username/:user
    GET /channels
    GET /channels/:name
    GET /consumers
    GET /consumers/:vhost
    GET /vhosts
    GET /vhosts/:vhost/connections
    GET /vhosts/:vhost/channels
    GET /vhost-limits
    GET /vhost-limits/:vhost
    GET /policies
    GET /policies/:vhost
    GET /policies/:vhost/:name
    GET /operator-policies
    GET /operator-policies/:vhost
    GET /operator-policies/:vhost/:name
    GET /health/checks/alarms
    GET /health/checks/local-alarms
    GET /health/checks/port-listener/:port
    GET /health/checks/protocol-listener/:protocol
    GET /health/checks/virtual-hosts
    GET /health/checks/certificate-expiration/:within/:unit
    GET /health/checks/node-is-mirror-sync-critical
    GET /health/checks/node-is-quorum-critical
    GET /health/checks/zone-is-critical
    GET /health/checks/metadata-store/initialized
    GET /health/checks/metadata-store/initialized/with-data
    GET /health/checks/quorum-queues-without-elected-leaders/all-vhosts
    GET /health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/:pattern
    GET /health/checks/quorum-queues-without-elected-leaders/vhost/:vhost
    GET /health/checks/quorum-queues-without-elected-leaders/vhost/:vhost/pattern/:pattern
    GET /healthchecks/node
    GET /healthchecks/node/:node`,
  ),
  ...rows(
    'management',
    true,
    `GET /vhosts/:vhost/overview
    GET /alarms
    GET /availability
    GET /findings
    GET /vhosts/:vhost/findings
    GET /workload
    GET /changes
    GET /changes/:vhost
    GET /refusals
    GET /refusals/:vhost
    GET /vhosts/:vhost/messages
    GET /vhost-resources
    GET /vhost-resources/:vhost
    GET /applications
    GET /applications/:vhost
    GET /limits/vhosts
    GET /limits/vhosts/:vhost
    GET /search
    GET /whoami/permissions
    GET /jobs
    GET DELETE /jobs/:id
    POST DELETE /taken/:token
    GET /dropped
    GET /dropped/:vhost
    GET /mqtt/sessions
    GET /mqtt/sessions/:vhost
    GET /mqtt/sessions/:vhost/:name
    GET /damaged-messages
    GET /damaged-messages/:vhost/:name
    GET /queues/:vhost/:name/diagnosis
    GET /queues/:vhost/:name/permissions
    GET /queues/:vhost/:name/publishers
    GET /queues/:vhost/:name/unacked
    GET /queues/:vhost/:name/dead-letter-sources
    GET /queues/:vhost/:name/spread
    GET /exchanges/:vhost/:name/permissions
    POST /exchanges/:vhost/:name/route
    POST /permission-check`,
  ),
  ...rows(
    'monitoring',
    false,
    `GET /nodes
    GET /nodes/:node
    GET /nodes/:node/memory
    GET /nodes/:node/memory/relative
    GET /nodes/:node/memory/ets
    GET /nodes/:node/memory/ets/relative
    GET /nodes/:node/memory/ets/:filter
    GET /nodes/:node/memory/ets/:filter/relative
    GET DELETE /auth/attempts/:node
    GET DELETE /auth/attempts/:node/source
    GET /shovels
    GET /shovels/:vhost
    GET /shovels/:vhost/:name
    GET /shovels/vhost/:vhost/:name
    GET /federation-links
    GET /federation-links/state/down
    GET /federation-links/:vhost
    GET /federation-links/:vhost/state/down`,
  ),
  ...rows('monitoring', true, 'GET /cluster\nGET /nodes/:node/unavailable-queues\nGET /nodes/:node/removal'),
  ...rows('administrator', true, 'POST /queues/:vhost/:name/move'),
  { route: 'POST /auth/hash_password', tag: 'administrator', isOwn: true, permissions: [], body: { password: 'p' } },
  ...rows('management', true, 'GET /health/checks/standby-lag'),
  ...rows('monitoring', true, 'GET /standby'),
  ...rows(
    'administrator',
    true,
    `POST /standby/switchover
    POST /standby/promotion
    POST /standby/rebalance
    PUT /standby/vhosts
    GET /kept-messages
    POST /kept-messages/republish
    POST /kept-messages/discard`,
  ),
  ...rows(
    'policymaker',
    false,
    `PUT DELETE /policies/:vhost/:name
    GET /parameters
    GET /parameters/:component
    GET /parameters/:component/:vhost
    GET PUT DELETE /parameters/:component/:vhost/:name
    GET /parameters/vhost-limits/:vhost/:name
    GET /parameters/operator_policy/:vhost/:name
    GET /global-parameters
    GET PUT DELETE /global-parameters/:name
    DELETE /shovels/:vhost/:name
    DELETE /shovels/vhost/:vhost/:name
    DELETE /shovels/vhost/:vhost/:name/restart
    DELETE /federation-links/vhost/:vhost/:id/:node/restart`,
  ),
  ...rows('policymaker', true, 'POST /policy-preview/:vhost'),
  ...rows('policymaker', true, 'PUT /findings/mute'),
  ...rows('policymaker', true, 'DELETE /suspended-links/:component/:vhost/:name'),
  ...rows('administrator', true, 'DELETE /suspended-links'),
  ...rows(
    'administrator',
    false,
    `PUT /cluster-name
    DELETE /reset
    DELETE /reset/:node
    GET /feature-flags
    PUT /feature-flags/:name/enable
    POST /rebalance/queues
    POST /queues/:vhost/:name/actions
    POST /queues/quorum/:vhost/:name/replicas/add
    DELETE /queues/quorum/:vhost/:name/replicas/delete
    POST /queues/quorum/replicas/on/:node/grow
    DELETE /queues/quorum/replicas/on/:node/shrink
    GET PUT DELETE /vhosts/:name
    POST DELETE /vhosts/:name/deletion/protection
    POST /vhosts/:vhost/start/:node
    GET /vhosts/:vhost/permissions
    GET /vhosts/:vhost/topic-permissions
    GET /users
    GET /users/without-permissions
    POST /users/bulk-delete
    GET PUT DELETE /users/:user
    GET /users/:user/permissions
    GET /users/:user/topic-permissions
    GET /permissions
    GET PUT DELETE /permissions/:vhost/:user
    GET /topic-permissions
    GET PUT DELETE /topic-permissions/:vhost/:user
    GET DELETE /topic-permissions/:vhost/:user/:exchange
    PUT DELETE /operator-policies/:vhost/:name
    PUT DELETE /vhost-limits/:vhost/:limit
    PUT DELETE /parameters/vhost-limits/:vhost/:name
    PUT DELETE /parameters/operator_policy/:vhost/:name
    GET /config/effective
    GET /auth/hash_password/:password
    GET /user-limits
    GET /user-limits/:user
    PUT DELETE /user-limits/:user/:limit
    GET POST /definitions
    GET POST /definitions/:of
    GET POST /all-configuration`,
  ),
  ...rows(
    'administrator',
    true,
    `GET PUT DELETE /migration
    POST /migration/plan
    POST /migration/rehearsal
    POST /migration/handover
    DELETE /mqtt/sessions/:vhost/:name
    GET /mqtt/retained
    GET /mqtt/retained/:vhost
    GET DELETE /mqtt/retained/:vhost/:name
    GET /migration/verification
    DELETE /users/:user/old-password
    GET /limits/users
    GET /limits/users/:user
    POST /permission-preview
    POST /definitions-compare
    POST /definitions-compare/:of`,
  ),
]

type Details = Pick<Row, 'body' | 'parameters'>

function needs(route: string, permissions: string, details: Details = {}): Row {
  return { route, tag: 'management', isOwn: false, permissions: permissions.split(', '), ...details }
}

function ownNeeds(route: string, permissions: string, details: Details = {}): Row {
  return { ...needs(route, permissions, details), isOwn: true }
}

const QUEUE = '/queues/:vhost/:name'
const EXCHANGE = '/exchanges/:vhost/:name'
const BINDING = '/bindings/:vhost/e/:source/:kind/:destination'
const SUPER_STREAM = '/stream/super-streams/:vhost/:name'
const STREAM_GROUP = '/stream-groups/:vhost/:name/:group'
const MESSAGE = { routing_key: '', payload: '', payload_encoding: 'string', properties: {} }
const NEW = { name: 'new' }
const DEAD_LETTERING = { 'x-dead-letter-exchange': 'x' }

/**
 * The vhost has the queues `q`, `other` and `lettering` (which dead-letters to `x`), the exchanges `x`, `y` and `t`, and
 * the super stream `s` with one partition.
 */
const BY_PERMISSION: readonly Row[] = [
  needs(`PUT ${QUEUE}`, 'configure new', { parameters: NEW }),
  needs(`PUT ${QUEUE}`, 'configure new, read new, write x', { parameters: NEW, body: { arguments: DEAD_LETTERING } }),
  needs(`PUT ${QUEUE}`, 'configure new, read new, write x', {
    parameters: NEW,
    body: { arguments: DEAD_LETTERING, node: '{other node}' },
  }),
  needs(`DELETE ${QUEUE}`, 'configure q'),
  needs(`DELETE ${QUEUE}/contents`, 'read q'),
  needs(`POST ${QUEUE}/get`, 'read q', { body: { ackmode: 'ack_requeue_true', count: 1, encoding: 'auto' } }),
  needs(`PUT ${EXCHANGE}`, 'configure new', { parameters: NEW }),
  needs(`PUT ${EXCHANGE}`, 'configure new, read new, write x', {
    parameters: NEW,
    body: { arguments: { 'alternate-exchange': 'x' } },
  }),
  needs(`DELETE ${EXCHANGE}`, 'configure x'),
  needs(`POST ${EXCHANGE}/publish`, 'write x', { body: MESSAGE }),
  needs(`POST ${BINDING}`, 'read x, write q'),
  needs(`POST ${BINDING}`, 'read x, write y', { parameters: { kind: 'e', destination: 'y' } }),
  needs(`DELETE ${BINDING}/:props`, 'read x, write q'),
  needs('GET /aliveness-test/:vhost', 'configure aliveness-test, write amq.default, read aliveness-test'),
  {
    route: 'DELETE /connections/username/:user',
    tag: 'management',
    isOwn: false,
    permissions: [],
    parameters: { user: 'management' },
  },
  { route: 'DELETE /connections/username/:user', tag: 'administrator', isOwn: false, permissions: [] },

  ownNeeds(`POST ${EXCHANGE}/messages`, 'write x', { body: { messages: [MESSAGE] } }),
  ownNeeds(`GET ${EXCHANGE}/scheduled`, 'read y', { parameters: { name: 'y' } }),
  ownNeeds(`POST ${EXCHANGE}/scheduled/cancel`, 'read y', { parameters: { name: 'y' }, body: { select: 'all' } }),
  ownNeeds(`GET ${EXCHANGE}/transactions`, 'read t', { parameters: { name: 't' } }),
  ownNeeds(`GET ${EXCHANGE}/transactions/:id`, 'read t', { parameters: { name: 't', id: '1' } }),
  ownNeeds(`POST ${EXCHANGE}/transactions/:id`, 'write t', {
    parameters: { name: 't', id: '1' },
    body: { outcome: 'commit' },
  }),
  ownNeeds(`POST ${QUEUE}/messages/take`, 'read q'),
  ownNeeds(`GET ${QUEUE}/messages`, 'read q'),
  ownNeeds(`GET ${QUEUE}/messages`, 'read y', { parameters: { name: 'amq.delayed.y' } }),
  ownNeeds(`GET ${QUEUE}/messages/:index`, 'read q'),
  ownNeeds(`DELETE ${QUEUE}/retry-delays`, 'read q'),
  ownNeeds('DELETE /damaged-messages/:vhost/:name', 'read q'),
  ownNeeds(`POST ${QUEUE}/messages/move`, 'read q', { body: { select: 'all', to: { nowhere: true } } }),
  ownNeeds(`POST ${QUEUE}/messages/move`, 'read q, write x', { body: { select: 'all', to: { exchange: 'x' } } }),
  ownNeeds(`POST ${QUEUE}/messages/move`, 'read q, write other, write amq.default', {
    body: { select: 'all', to: { queue: 'other' } },
  }),
  ownNeeds(`POST ${QUEUE}/messages/move`, 'read q, write amq.default', { body: { select: 'all', to: 'origin' } }),
  ownNeeds(`POST ${QUEUE}/dropped/restore`, 'read q, write q, write amq.default'),
  ownNeeds(`POST ${QUEUE}/change`, 'configure q', { body: { arguments: { 'x-max-length': 5 } } }),
  ownNeeds(`POST ${QUEUE}/change`, 'configure q, read q, write x', { body: { arguments: DEAD_LETTERING } }),
  ownNeeds(`POST ${QUEUE}/change`, 'configure lettering, read lettering, write x', {
    parameters: { name: 'lettering' },
    body: { arguments: { 'x-dead-letter-routing-key': 'mine' } },
  }),
  ownNeeds(`POST ${QUEUE}/change`, 'configure q, write q, read q, configure new, write new, read new', { body: NEW }),
  ownNeeds(`POST ${QUEUE}/spread`, 'configure q', { body: { by: 'routing-key' } }),
  ownNeeds(`POST ${QUEUE}/join`, 'configure q'),
  ownNeeds(`POST ${QUEUE}/pause`, 'configure q'),
  ownNeeds(`POST ${QUEUE}/resume`, 'configure q'),
  ownNeeds(`POST ${QUEUE}/truncate`, 'configure s-0', { parameters: { name: 's-0' }, body: { offset: 0 } }),
  ownNeeds(`POST ${QUEUE}/compact`, 'configure s-0', { parameters: { name: 's-0' } }),
  ownNeeds(`POST ${QUEUE}/reset-publisher`, 'configure s-0', { parameters: { name: 's-0' }, body: { publisher: 'p' } }),
  needs(`PUT ${SUPER_STREAM}`, 'configure new, read new, configure new-0, write new-0', {
    parameters: NEW,
    body: { partitions: 1 },
  }),
  needs(`DELETE ${SUPER_STREAM}`, 'configure s, configure s-0', { parameters: { name: 's' } }),
  ownNeeds(`POST ${SUPER_STREAM}/partitions`, 'configure s, read s, configure s-1, write s-1', {
    parameters: { name: 's' },
    body: { partitions: 2 },
  }),
  ownNeeds(`DELETE ${STREAM_GROUP}`, 'read s-0', { parameters: { name: 's' } }),
  ownNeeds(`POST ${STREAM_GROUP}/rewind`, 'read s-0', { parameters: { name: 's' }, body: { to: 'first' } }),
]

export const ROWS: readonly Row[] = [...BY_TAG, ...BY_PERMISSION]
