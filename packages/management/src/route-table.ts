/** All routes below `/api`, except those for signing in. */

import { MIGRATION_ACTIONS } from '@warren/migration'
import { ACTIONS } from '@warren/operations'
import { withDeclaredRoutes } from './endpoint/declared-routes.ts'
import type { Resources } from './endpoint/endpoint.ts'
import { CLIENT_ROUTES, PUBLISHER_ROUTES } from './routes/client-routes.ts'
import { COMPARISON_ROUTES, DEFINITION_ROUTES } from './routes/definition-routes.ts'
import { EXCHANGE_ROUTES } from './routes/exchange-routes.ts'
import { HEALTH_ROUTES } from './routes/health-routes.ts'
import { SHOVEL_ROUTES } from './routes/links/shovel-routes.ts'
import { BROWSE_ROUTES, MQTT_ROUTES } from './routes/messages/browse-routes.ts'
import { MESSAGE_ROUTES } from './routes/messages/message-routes.ts'
import { NODE_ROUTES } from './routes/node-routes.ts'
import { QUEUE_ROUTES } from './routes/queue-routes.ts'
import { PARAMETER_ROUTES } from './routes/rules/parameter-routes.ts'
import { POLICY_PREVIEW_ROUTES, POLICY_ROUTES } from './routes/rules/policy-routes.ts'
import { STREAM_CLIENT_ROUTES } from './routes/streams/stream-client-routes.ts'
import { STREAM_ROUTES } from './routes/streams/stream-routes.ts'
import { USER_ROUTES } from './routes/user-routes.ts'
import { VHOST_ROUTES } from './routes/vhost-routes.ts'

/** Each key is a tag of the OpenAPI document and a section of the reference page, in this order. */
export const HAND_WRITTEN_ROUTES: Readonly<Record<string, Resources>> = {
  'Cluster and nodes': NODE_ROUTES,
  'Health checks': HEALTH_ROUTES,
  'Standby site': {},
  Queues: QUEUE_ROUTES,
  Streams: { ...STREAM_CLIENT_ROUTES, ...STREAM_ROUTES },
  'Exchanges and bindings': EXCHANGE_ROUTES,
  Messages: { ...MESSAGE_ROUTES, ...BROWSE_ROUTES },
  'Connections, channels and consumers': CLIENT_ROUTES,
  MQTT: MQTT_ROUTES,
  Transactions: {},
  'Virtual hosts': VHOST_ROUTES,
  'Users and permissions': USER_ROUTES,
  Policies: POLICY_ROUTES,
  'Parameters and limits': PARAMETER_ROUTES,
  Definitions: DEFINITION_ROUTES,
  'Shovels and federation': SHOVEL_ROUTES,
  Migration: {},
  Troubleshooting: PUBLISHER_ROUTES,
  Previews: { ...POLICY_PREVIEW_ROUTES, ...COMPARISON_ROUTES },
}

export const ROUTES_BY_TAG = withDeclaredRoutes(HAND_WRITTEN_ROUTES, [...ACTIONS, ...MIGRATION_ACTIONS])
export const RESOURCES: Resources = Object.assign({}, ...Object.values(ROUTES_BY_TAG))

/** Released paths that have a standard name now. They are served like that one, and the API reference omits them. */
export const FORMER_PATHS: Readonly<Record<string, string>> = {
  '/attention': '/findings',
  '/attention/:vhost': '/vhosts/:vhost/findings',
  '/rights': '/whoami/permissions',
  '/queues/:vhost/:name/rights': '/queues/:vhost/:name/permissions',
  '/exchanges/:vhost/:name/rights': '/exchanges/:vhost/:name/permissions',
  '/queues/:vhost/:name/holders': '/queues/:vhost/:name/unacked',
  '/queues/:vhost/:name/pauses': '/queues/:vhost/:name/retry-delays',
  '/migration/proof': '/migration/verification',
}
