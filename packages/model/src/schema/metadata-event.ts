/** What an applied command changed, in the same order on every node; only the bindings of a deleted exchange go in any order. */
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

export type QueueDeletedReason = 'deleted' | 'nodeDown' | 'connectionClosed' | 'memberRemoved'

export type MetadataEvent =
  | { readonly kind: 'queueDeclared'; readonly queue: QueueRecord }
  /** Leader, epoch, mirrors, sync set, state, policy or settings; name and arguments by `changeQueue` only. But see `nodeUp`. */
  | { readonly kind: 'queueChanged'; readonly queue: QueueRecord; readonly before: QueueRecord }
  | { readonly kind: 'queueDeleted'; readonly queue: QueueRecord; readonly reason: QueueDeletedReason }
  | { readonly kind: 'exchangeDeclared'; readonly exchange: ExchangeRecord }
  /** Its policy and with it the alternate exchange. */
  | { readonly kind: 'exchangeChanged'; readonly exchange: ExchangeRecord; readonly before: ExchangeRecord }
  | { readonly kind: 'exchangeDeleted'; readonly exchange: ExchangeRecord }
  | { readonly kind: 'bound'; readonly binding: BindingRecord }
  | { readonly kind: 'unbound'; readonly binding: BindingRecord }
  | { readonly kind: 'vhostAdded'; readonly vhost: VhostRecord }
  /** With its exchanges, queues and bindings, which have no events of their own. */
  | { readonly kind: 'vhostDeleted'; readonly vhost: VhostRecord }
  | { readonly kind: 'userAdded'; readonly user: UserRecord }
  | { readonly kind: 'userChanged'; readonly user: UserRecord; readonly before: UserRecord }
  | { readonly kind: 'userDeleted'; readonly user: UserRecord }
  | { readonly kind: 'permissionsSet'; readonly permission: PermissionRecord }
  | { readonly kind: 'permissionsCleared'; readonly permission: PermissionRecord }
  | { readonly kind: 'topicPermissionsSet'; readonly permission: TopicPermissionRecord }
  | { readonly kind: 'topicPermissionsCleared'; readonly permission: TopicPermissionRecord }
  /** What it changes comes as `queueChanged` and `exchangeChanged` after it. */
  | { readonly kind: 'policySet'; readonly policy: PolicyRecord }
  | { readonly kind: 'policyCleared'; readonly policy: PolicyRecord }
  | { readonly kind: 'operatorPolicySet'; readonly policy: PolicyRecord }
  | { readonly kind: 'operatorPolicyCleared'; readonly policy: PolicyRecord }
  | { readonly kind: 'parameterSet'; readonly parameter: ParameterRecord }
  | { readonly kind: 'parameterCleared'; readonly parameter: ParameterRecord }
  | { readonly kind: 'clusterNameChanged'; readonly name: string }
  | { readonly kind: 'lineageStarted'; readonly lineage: LineageRecord }
  | { readonly kind: 'featureFlagEnabled'; readonly name: string }
  | { readonly kind: 'memberAdded'; readonly member: MemberRecord }
  /** Name, role or addresses. */
  | { readonly kind: 'memberChanged'; readonly member: MemberRecord; readonly before: MemberRecord }
  | { readonly kind: 'memberRemoved'; readonly member: MemberRecord }
  /** With `nodeUp` and `nodeDown` the queues change that live on the node alone (`livesAlone`): they have no events of their own. */
  | { readonly kind: 'nodeUp'; readonly member: MemberRecord; readonly before: MemberRecord }
  | { readonly kind: 'nodeDown'; readonly member: MemberRecord; readonly before: MemberRecord }
