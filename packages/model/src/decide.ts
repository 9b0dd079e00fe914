/** Dispatches a command to the function that decides it. */

import {
  decideAddUser,
  decideChangePassword,
  decideClearPermissions,
  decideClearTopicPermissions,
  decideDeleteUser,
  decideEndPasswordOverlap,
  decideSetPermissions,
  decideSetTopicPermissions,
  decideSetUserTags,
} from './apply/access/user.ts'
import { decideBind, decideChangeBindings, decideUnbind } from './apply/binding.ts'
import { decideChangeQueue } from './apply/change-queue.ts'
import {
  decideBootstrap,
  decideEnableAllFeatureFlags,
  decideEnableFeatureFlag,
  decideSetClusterName,
  decideStartLineage,
} from './apply/cluster.ts'
import { decideDeclareExchange, decideDeleteExchange } from './apply/exchange.ts'
import {
  decideAddMember,
  decideRemoveMember,
  decideRenameMember,
  decideSetFailureDomain,
  decideSetMemberRole,
} from './apply/member.ts'
import { decideSetDemotion } from './apply/members/demotion.ts'
import { decideYieldReplica } from './apply/members/yield-replica.ts'
import {
  decideAddReplica,
  decideGrowReplicas,
  decideGrowSyncSet,
  decideMoveQueue,
  decideMoveReplica,
  decideRebuildReplica,
  decideRemoveReplica,
  decideReserveIndexes,
  decideShrinkSyncSet,
  decideSpreadReplicas,
  decideTransferLeader,
} from './apply/mirroring.ts'
import {
  decideNodeDown,
  decideNodeReturned,
  decideNodeUnreachable,
  decideNodeUp,
  decideSetDraining,
} from './apply/node.ts'
import { decideClearParameter, decideSetParameter } from './apply/parameter.ts'
import {
  decideClearOperatorPolicy,
  decideClearPolicy,
  decideSetOperatorPolicy,
  decideSetPolicy,
} from './apply/policy.ts'
import { decideConnectionClosed, decideDeclareQueue, decideDeleteQueue, decideSetQueuePaused } from './apply/queue.ts'
import {
  decideAdvanceSwitchover,
  decideBeginSwitchover,
  decideFinishRebalance,
  decideFinishRestore,
  decideInvalidateStandbyLag,
  decideRebalanceStandby,
  decideReportLogLoss,
  decideRestoreStream,
  decideSetStandbyVhosts,
  decideStandbyUp,
} from './apply/site.ts'
import { decideAddVhost, decideDeleteVhost } from './apply/vhost.ts'
import { decideRecordChanges } from './changes/record-changes.ts'
import { followsOldRule } from './formats/old-rules.ts'
import { decideMergeDefinition, decideSettleDefinitions } from './merge-definition.ts'
import type { Command } from './schema/command.ts'
import { type Decision, refuse } from './state/decision.ts'
import { partitionRefusal } from './state/partition-rules.ts'
import type { MetadataState } from './state/state.ts'

type Deciders = {
  readonly [Kind in Command['kind']]: (state: MetadataState, command: Extract<Command, { kind: Kind }>) => Decision
}

const DECIDERS: Deciders = {
  bootstrap: decideBootstrap,
  declareExchange: decideDeclareExchange,
  deleteExchange: decideDeleteExchange,
  declareQueue: decideDeclareQueue,
  deleteQueue: decideDeleteQueue,
  changeQueue: decideChangeQueue,
  bind: decideBind,
  unbind: decideUnbind,
  changeBindings: decideChangeBindings,
  addVhost: decideAddVhost,
  deleteVhost: decideDeleteVhost,
  addUser: decideAddUser,
  deleteUser: decideDeleteUser,
  changePassword: decideChangePassword,
  endPasswordOverlap: decideEndPasswordOverlap,
  setUserTags: decideSetUserTags,
  setPermissions: decideSetPermissions,
  clearPermissions: decideClearPermissions,
  setTopicPermissions: decideSetTopicPermissions,
  clearTopicPermissions: decideClearTopicPermissions,
  setClusterName: decideSetClusterName,
  addMember: decideAddMember,
  removeMember: decideRemoveMember,
  setMemberRole: decideSetMemberRole,
  nodeUp: decideNodeUp,
  nodeDown: decideNodeDown,
  nodeUnreachable: decideNodeUnreachable,
  nodeReturned: decideNodeReturned,
  setDemotion: decideSetDemotion,
  setDraining: decideSetDraining,
  setFailureDomain: decideSetFailureDomain,
  connectionClosed: decideConnectionClosed,
  startLineage: decideStartLineage,
  renameMember: decideRenameMember,
  growSyncSet: decideGrowSyncSet,
  reserveIndexes: decideReserveIndexes,
  yieldReplica: decideYieldReplica,
  shrinkSyncSet: decideShrinkSyncSet,
  transferLeader: decideTransferLeader,
  addReplica: decideAddReplica,
  removeReplica: decideRemoveReplica,
  moveReplica: decideMoveReplica,
  spreadReplicas: decideSpreadReplicas,
  rebuildReplica: decideRebuildReplica,
  growReplicas: decideGrowReplicas,
  moveQueue: decideMoveQueue,
  setQueuePaused: decideSetQueuePaused,
  setPolicy: decideSetPolicy,
  clearPolicy: decideClearPolicy,
  setOperatorPolicy: decideSetOperatorPolicy,
  clearOperatorPolicy: decideClearOperatorPolicy,
  setParameter: decideSetParameter,
  clearParameter: decideClearParameter,
  enableFeatureFlag: decideEnableFeatureFlag,
  enableAllFeatureFlags: decideEnableAllFeatureFlags,
  mergeDefinition: (state, command) => decideMergeDefinition(state, command, decide),
  settleDefinitions: decideSettleDefinitions,
  recordChanges: decideRecordChanges,
  standbyUp: decideStandbyUp,
  setStandbyVhosts: decideSetStandbyVhosts,
  rebalanceStandby: decideRebalanceStandby,
  finishRebalance: decideFinishRebalance,
  reportLogLoss: decideReportLogLoss,
  restoreStream: decideRestoreStream,
  finishRestore: decideFinishRestore,
  invalidateStandbyLag: decideInvalidateStandbyLag,
  beginSwitchover: decideBeginSwitchover,
  advanceSwitchover: decideAdvanceSwitchover,
}

export function decide(state: MetadataState, command: Command): Decision {
  const refusal = followsOldRule(state.featureFlags, 'queueChangesAreNotMerged')
    ? undefined
    : partitionRefusal(state, command)
  if (refusal !== undefined) return refuse(refusal)
  // The entry for this kind.
  const decideKind = DECIDERS[command.kind] as (state: MetadataState, command: Command) => Decision
  return decideKind(state, command)
}
