/**
 * Records the commands that are refused before they reach the metadata or a queue, which record their own refusals. An
 * entry has only the arguments that name the object, because the others can contain secrets.
 */
import type { VhostName } from '@warren/kernel'
import { type ChangeSubject, MQTT_RETAINED_QUEUE, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { isRefusalRecorded, reportRefusal } from '@warren/operations'
import { type AppContext, vhostOption } from './command.ts'

/** Unless `name` is given, the first argument names the object, or the second one after the component of a parameter. */
interface CommandChange extends Pick<ChangeSubject, 'action' | 'kind' | 'detail'> {
  readonly name?: string
  readonly hasComponent?: true
  /** The object belongs to no vhost. */
  readonly isGlobal?: true
}

const QUEUE = { action: 'change', kind: 'queue' } as const
const REPLICAS = { ...QUEUE, detail: 'replicas' } as const
const MOVE = { action: 'purge', kind: 'queue', detail: 'move, copy or deletion' } as const
const USER = { action: 'change', kind: 'user', isGlobal: true } as const
const VHOST = { action: 'change', kind: 'vhost', isGlobal: true } as const
const CLUSTER = { action: 'change', kind: 'cluster', isGlobal: true } as const
const MUTE = { action: 'set', kind: 'parameter', detail: 'muted finding', name: '', isGlobal: true } as const

/** The commands whose success has an entry in the history, by the name in the request. */
export const COMMAND_CHANGES: Readonly<Record<string, CommandChange>> = {
  delete_queue: { action: 'delete', kind: 'queue' },
  purge_queue: { action: 'purge', kind: 'queue' },
  truncate_stream: { action: 'purge', kind: 'queue', detail: 'truncation' },
  move_messages: MOVE,
  redrive: MOVE,
  change_queue: { ...QUEUE, detail: 'name or arguments' },
  spread_queue: { ...QUEUE, detail: 'spread' },
  join_queue: { ...QUEUE, detail: 'join' },
  move_queue: { ...QUEUE, detail: 'leader move' },
  transfer_leader: { ...QUEUE, detail: 'leader transfer' },
  pause_queue: { ...QUEUE, detail: 'pause' },
  resume_queue: { ...QUEUE, detail: 'resume' },
  add_member: REPLICAS,
  add_replica: REPLICAS,
  delete_member: REPLICAS,
  delete_replica: REPLICAS,
  grow: { ...REPLICAS, name: '', isGlobal: true },
  shrink: { ...REPLICAS, name: '', isGlobal: true },
  delete_mqtt_session: { action: 'delete', kind: 'queue', detail: 'MQTT session of this client id' },
  delete_mqtt_retained: { action: 'purge', kind: 'queue', name: MQTT_RETAINED_QUEUE },

  add_super_stream: { action: 'create', kind: 'exchange', detail: 'super stream' },
  delete_super_stream: { action: 'delete', kind: 'exchange', detail: 'super stream' },
  grow_super_stream: { action: 'change', kind: 'exchange', detail: 'partitions' },

  add_vhost: { ...VHOST, action: 'create' },
  delete_vhost: { ...VHOST, action: 'delete' },
  update_vhost_metadata: VHOST,
  set_vhost_tags: { ...VHOST, detail: 'tags' },
  enable_vhost_deletion_protection: { ...VHOST, detail: 'deletion protection' },
  disable_vhost_deletion_protection: { ...VHOST, detail: 'deletion protection' },
  add_user: { ...USER, action: 'create' },
  delete_user: { ...USER, action: 'delete' },
  set_user_tags: { ...USER, detail: 'tags' },
  change_password: { ...USER, detail: 'password' },
  clear_password: { ...USER, detail: 'password' },
  clear_old_password: { ...USER, detail: 'password' },
  ...setAndClear('permissions', { kind: 'permission' }),
  set_permissions_globally: { action: 'set', kind: 'permission', detail: 'all vhosts', isGlobal: true },
  ...setAndClear('topic_permissions', { kind: 'topic_permission' }),

  ...setAndClear('policy', { kind: 'policy' }),
  ...setAndClear('operator_policy', { kind: 'operator_policy' }),
  ...setAndClear('parameter', { kind: 'parameter', hasComponent: true }),
  ...setAndClear('global_parameter', { kind: 'parameter', isGlobal: true }),
  ...setAndClear('vhost_limits', { kind: 'parameter', detail: VHOST_LIMITS, name: 'limits' }),
  ...setAndClear('user_limits', { kind: 'parameter', detail: USER_LIMITS, isGlobal: true }),
  delete_shovel: { action: 'delete', kind: 'parameter', detail: 'shovel' },
  mute_finding: MUTE,
  unmute_finding: MUTE,

  import_definitions: { ...CLUSTER, detail: 'import of definitions', name: '' },
  set_cluster_name: { ...CLUSTER, detail: 'name' },
  enable_feature_flag: { ...CLUSTER, detail: 'feature flag' },
  promote_standby: { ...CLUSTER, detail: 'promotion' },
  switchover: { ...CLUSTER, detail: 'switchover' },
  restore: { ...CLUSTER, detail: 'restore of a backup', name: '' },
  migrate: { ...CLUSTER, detail: 'migration' },
  forget_cluster_node: { action: 'delete', kind: 'node', isGlobal: true },
}

function setAndClear(noun: string, change: Omit<CommandChange, 'action'>): Record<string, CommandChange> {
  return { [`set_${noun}`]: { ...change, action: 'set' }, [`clear_${noun}`]: { ...change, action: 'delete' } }
}

/** Records that the request's command was refused, if it changes an object. `error` is the kind of the error. */
export function recordRefusedChange({ app, request }: Pick<AppContext, 'app' | 'request'>, error: string): void {
  const change = COMMAND_CHANGES[request.command]
  if (change === undefined || request.options['dry-run'] === true || isRefusalRecorded()) return

  // A value in JSON, which may contain a secret, takes the place of a name if the operator swaps two arguments.
  const isValue = (word: string): boolean => change.action === 'set' && /^\s*[{["]/.test(word)
  const names = request.arguments.slice(0, 2).map((word) => (isValue(word) ? '' : word))
  const [component, name = ''] = change.hasComponent ? names : [undefined, names[0]]
  const vhost = (change.isGlobal ? '' : vhostOption(request)) as VhostName // Looked up.
  // Each vhost has a share of the history (CHANGES-3), so a mistyped name would shrink all shares.
  const isMissing = vhost !== '' && app.metadata.vhost(vhost) === undefined
  const details = [change.detail ?? component, isMissing ? `vhost '${vhost}'` : undefined]
  const subject = {
    action: change.action,
    kind: change.kind,
    vhost: isMissing ? '' : vhost,
    name: change.name ?? name,
    detail: details.filter((detail) => detail !== undefined).join(', '),
  }
  reportRefusal(app, subject, error === 'missing' ? 'notFound' : error) // The HTTP API records it under this kind.
}
