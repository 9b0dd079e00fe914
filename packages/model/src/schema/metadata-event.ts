/**
 * The changes that a command made. The order is the same on every node, except among the bindings of a deleted
 * exchange.
 */
import type { QueueName } from '@warren/kernel'
import type {
  BindingRecord,
  ExchangeRecord,
  LineageRecord,
  MemberRecord,
  ParameterRecord,
  PermissionRecord,
  PolicyRecord,
  QueueRecord,
  TopicPermissionRecord,
  UserRecord,
  VhostRecord,
} from './record.ts'
import type { SitesRecord } from './sites/site.ts'

export type QueueDeletedReason = 'deleted' | 'nodeDown' | 'connectionClosed' | 'memberRemoved'

/** Whether the leader of a changed queue has changed, and why. */
export type QueueChangeCause =
  | 'sameLeader'
  /** A failover, a transfer or a recovery has chosen another replica. */
  | 'promotion'
  /** The target of a planned move leads. The same command may have put it into the sync set. */
  | 'move'
  /** A policy or the leader's removal has promoted a replica that may lack confirmed messages. */
  | 'outOfSyncPromotion'

export type MetadataEvent =
  | { readonly kind: 'queueDeclared'; readonly queue: QueueRecord }
  /**
   * The leader, epoch, replicas, state, policy or settings changed, or `changeQueue` changed the name or arguments. See
   * also `nodeUp`.
   */
  | {
      readonly kind: 'queueChanged'
      readonly queue: QueueRecord
      readonly before: QueueRecord
      readonly cause: QueueChangeCause
    }
  | { readonly kind: 'queueDeleted'; readonly queue: QueueRecord; readonly reason: QueueDeletedReason }
  | { readonly kind: 'exchangeDeclared'; readonly exchange: ExchangeRecord }
  /** The exchange's policy changed, and with it the derived settings. */
  | { readonly kind: 'exchangeChanged'; readonly exchange: ExchangeRecord; readonly before: ExchangeRecord }
  | { readonly kind: 'exchangeDeleted'; readonly exchange: ExchangeRecord }
  | { readonly kind: 'bound'; readonly binding: BindingRecord }
  /** One binding, or all bindings from or to an exchange or queue that is being deleted. */
  | { readonly kind: 'unbound'; readonly bindings: readonly BindingRecord[] }
  | { readonly kind: 'vhostAdded'; readonly vhost: VhostRecord }
  /** The vhost's exchanges, queues and bindings are deleted too, without events of their own. */
  | {
      readonly kind: 'vhostDeleted'
      readonly vhost: VhostRecord
      readonly queues: readonly QueueName[]
      readonly records: readonly QueueRecord[]
    }
  | { readonly kind: 'userAdded'; readonly user: UserRecord }
  | { readonly kind: 'userChanged'; readonly user: UserRecord; readonly before: UserRecord }
  | { readonly kind: 'userDeleted'; readonly user: UserRecord }
  | { readonly kind: 'permissionsSet'; readonly permission: PermissionRecord }
  | { readonly kind: 'permissionsCleared'; readonly permission: PermissionRecord }
  | { readonly kind: 'topicPermissionsSet'; readonly permission: TopicPermissionRecord }
  | { readonly kind: 'topicPermissionsCleared'; readonly permission: TopicPermissionRecord }
  /** Followed by `queueChanged` and `exchangeChanged` for the affected objects. */
  | { readonly kind: 'policySet'; readonly policy: PolicyRecord }
  | { readonly kind: 'policyCleared'; readonly policy: PolicyRecord }
  | { readonly kind: 'operatorPolicySet'; readonly policy: PolicyRecord }
  | { readonly kind: 'operatorPolicyCleared'; readonly policy: PolicyRecord }
  | { readonly kind: 'parameterSet'; readonly parameter: ParameterRecord }
  | { readonly kind: 'parameterCleared'; readonly parameter: ParameterRecord }
  | { readonly kind: 'clusterNameChanged'; readonly name: string }
  | { readonly kind: 'lineageStarted'; readonly lineage: LineageRecord }
  | { readonly kind: 'sitesChanged'; readonly sites: SitesRecord; readonly before: SitesRecord }
  | { readonly kind: 'featureFlagEnabled'; readonly name: string }
  | { readonly kind: 'memberAdded'; readonly member: MemberRecord }
  /** The name, role, maintenance status or `isStandby` changed, or a standby member has started. */
  | { readonly kind: 'memberChanged'; readonly member: MemberRecord; readonly before: MemberRecord }
  | { readonly kind: 'memberRemoved'; readonly member: MemberRecord }
  /** `nodeUp` and `nodeDown` also change the node's unreplicated queues (`livesAlone`), without further events. */
  | { readonly kind: 'nodeUp'; readonly member: MemberRecord; readonly before: MemberRecord }
  | { readonly kind: 'nodeDown'; readonly member: MemberRecord; readonly before: MemberRecord }
