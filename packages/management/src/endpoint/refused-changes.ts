/**
 * Records the changes that are refused before they reach a session or the metadata, which record their own refusals: for
 * a missing tag, permission or object, or for invalid input. Only the path describes the change, because the body may
 * not have been read, and can contain secrets.
 */
import type { VhostName } from '@warren/kernel'
import { type ChangeSubject, MQTT_RETAINED_QUEUE, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { isRefusalRecorded, reportRefusal } from '@warren/operations'
import { maySee } from '../access/caller.ts'
import { HttpError } from '../http/http-error.ts'
import type { Call } from './call.ts'

type RouteChange = Pick<ChangeSubject, 'action' | 'kind' | 'detail'> & { readonly name?: string }

const IMPORT: RouteChange = { action: 'change', kind: 'cluster', detail: 'import of definitions' }
const MIGRATION: RouteChange = { action: 'change', kind: 'cluster', detail: 'migration' }
const REPLICAS: RouteChange = { action: 'change', kind: 'queue', detail: 'replicas' }
const PROTECTION: RouteChange = { action: 'change', kind: 'vhost', detail: 'deletion protection' }
const SHOVEL_DELETION: RouteChange = { action: 'delete', kind: 'parameter', detail: 'shovel' }

/** The routes whose success has an entry in the history, by method and path. */
export const ROUTE_CHANGES: Readonly<Record<string, RouteChange>> = {
  ...putAndDelete('/queues/:vhost/:name', { action: 'create', kind: 'queue' }),
  'DELETE /queues/:vhost/:name/contents': { action: 'purge', kind: 'queue' },
  'POST /queues/:vhost/:name/truncate': { action: 'purge', kind: 'queue', detail: 'truncation' },
  'POST /queues/:vhost/:name/messages/move': { action: 'purge', kind: 'queue', detail: 'move, copy or deletion' },
  'POST /queues/:vhost/:name/change': { action: 'change', kind: 'queue', detail: 'name or arguments' },
  'POST /queues/:vhost/:name/spread': { action: 'change', kind: 'queue', detail: 'spread' },
  'POST /queues/:vhost/:name/join': { action: 'change', kind: 'queue', detail: 'join' },
  'POST /queues/:vhost/:name/move': { action: 'change', kind: 'queue', detail: 'leader move' },
  'POST /queues/:vhost/:name/pause': { action: 'change', kind: 'queue', detail: 'pause' },
  'POST /queues/:vhost/:name/resume': { action: 'change', kind: 'queue', detail: 'resume' },
  'POST /queues/quorum/:vhost/:name/replicas/add': REPLICAS,
  'DELETE /queues/quorum/:vhost/:name/replicas/delete': REPLICAS,
  'POST /queues/quorum/replicas/on/:node/grow': REPLICAS,
  'DELETE /queues/quorum/replicas/on/:node/shrink': REPLICAS,
  'DELETE /mqtt/sessions/:vhost/:name': { action: 'delete', kind: 'queue', detail: 'MQTT session of this client id' },
  'DELETE /mqtt/retained/:vhost/:name': { action: 'purge', kind: 'queue', name: MQTT_RETAINED_QUEUE },

  ...putAndDelete('/exchanges/:vhost/:name', { action: 'create', kind: 'exchange' }),
  ...putAndDelete('/stream/super-streams/:vhost/:name', { action: 'create', kind: 'exchange', detail: 'super stream' }),
  'POST /stream/super-streams/:vhost/:name/partitions': { action: 'change', kind: 'exchange', detail: 'partitions' },
  'POST /bindings/:vhost/e/:source/:kind/:destination': { action: 'create', kind: 'binding' },
  'DELETE /bindings/:vhost/e/:source/:kind/:destination/:props': { action: 'delete', kind: 'binding' },

  ...putAndDelete('/vhosts/:name', { action: 'create', kind: 'vhost' }),
  'POST /vhosts/:name/deletion/protection': PROTECTION,
  'DELETE /vhosts/:name/deletion/protection': PROTECTION,
  ...putAndDelete('/users/:user', { action: 'set', kind: 'user' }),
  'POST /users/bulk-delete': { action: 'delete', kind: 'user', detail: 'several users' },
  'DELETE /users/:user/old-password': { action: 'change', kind: 'user', detail: 'password' },
  ...putAndDelete('/permissions/:vhost/:user', { action: 'set', kind: 'permission' }),
  ...putAndDelete('/topic-permissions/:vhost/:user', { action: 'set', kind: 'topic_permission' }),
  'DELETE /topic-permissions/:vhost/:user/:exchange': { action: 'delete', kind: 'topic_permission' },

  ...putAndDelete('/policies/:vhost/:name', { action: 'set', kind: 'policy' }),
  ...putAndDelete('/operator-policies/:vhost/:name', { action: 'set', kind: 'operator_policy' }),
  ...putAndDelete('/parameters/operator_policy/:vhost/:name', { action: 'set', kind: 'operator_policy' }),
  ...putAndDelete('/parameters/:component/:vhost/:name', { action: 'set', kind: 'parameter' }),
  ...putAndDelete('/parameters/vhost-limits/:vhost/:name', { action: 'set', kind: 'parameter', detail: VHOST_LIMITS }),
  ...putAndDelete('/vhost-limits/:vhost/:limit', { action: 'set', kind: 'parameter', detail: VHOST_LIMITS }),
  ...putAndDelete('/user-limits/:user/:limit', { action: 'set', kind: 'parameter', detail: USER_LIMITS }),
  ...putAndDelete('/global-parameters/:name', { action: 'set', kind: 'parameter' }),
  'DELETE /shovels/:vhost/:name': SHOVEL_DELETION,
  'DELETE /shovels/vhost/:vhost/:name': SHOVEL_DELETION,
  'PUT /findings/mute': { action: 'set', kind: 'parameter', detail: 'muted finding' },

  'POST /definitions': IMPORT,
  'POST /definitions/:of': IMPORT,
  'POST /all-configuration': IMPORT,
  'PUT /migration': MIGRATION,
  'POST /migration/rehearsal': MIGRATION,
  'POST /migration/handover': MIGRATION,
  'DELETE /migration': MIGRATION,
  'PUT /cluster-name': { action: 'change', kind: 'cluster', detail: 'name' },
  'PUT /feature-flags/:name/enable': { action: 'change', kind: 'cluster', detail: 'feature flag' },
  'POST /standby/promotion': { action: 'change', kind: 'cluster', detail: 'promotion' },
  'POST /standby/switchover': { action: 'change', kind: 'cluster', detail: 'switchover' },
}

/** The kind of the error by status. Any other status of an error is `rejected`. */
const ERROR_KINDS: Readonly<Record<number, string>> = {
  401: 'accessRefused',
  404: 'notFound',
  409: 'conflict',
  412: 'protected',
  503: 'unavailable',
}

function putAndDelete(path: string, put: RouteChange): Record<string, RouteChange> {
  return { [`PUT ${path}`]: put, [`DELETE ${path}`]: { ...put, action: 'delete' } }
}

/** Call it within `actAs`, and so only for an authenticated caller. `route` is the method and the declared path. */
export function recordRefusedChange(
  { app, caller, parameters, intent }: Pick<Call, 'app' | 'caller' | 'parameters' | 'intent'>,
  route: string,
  error: unknown,
): void {
  const change = ROUTE_CHANGES[route]
  if (change === undefined || intent.kind === 'dryRun' || !(error instanceof HttpError) || isRefusalRecorded()) return

  const { name, destination, user, limit, of, source, exchange, component } = parameters
  const vhost = (parameters['vhost'] ?? '') as VhostName // Looked up.
  // Each vhost has a share of the history (CHANGES-3). A caller must not fill that of a vhost without permissions in it,
  // or shrink all shares with invented names.
  const isForeign = vhost !== '' && (app.metadata.vhost(vhost) === undefined || !maySee(app, caller, vhost))
  const details = [change.detail ?? component, isForeign ? `vhost '${vhost}'` : undefined]
  const subject = {
    ...change,
    vhost: isForeign ? '' : vhost,
    name: change.name ?? name ?? destination ?? user ?? limit ?? of ?? '',
    related: source ?? exchange,
    detail: details.filter((detail) => detail !== undefined).join(', '),
  }
  reportRefusal(app, subject, error.isNotSubmitted ? 'notSubmitted' : (ERROR_KINDS[error.status] ?? 'rejected'))
}
