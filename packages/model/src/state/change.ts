/** Writes the state. Each method makes one change, updates the derived tables and records the event. */

import { assert, type NodeId, present, type VhostName } from '@warren/kernel'
import { type DeclaredExchange, exchangeRecord } from '../arguments/exchange-arguments.ts'
import {
  bindingBytes,
  exchangeBytes,
  parameterBytes,
  permissionBytes,
  policyBytes,
  queueBytes,
  topicPermissionBytes,
  userBytes,
  vhostBytes,
} from '../memory/definition-bytes.ts'
import { CLUSTER_WIDE, replacementBytes } from '../memory/definition-totals.ts'
import { type Policy, PolicyTable } from '../policies/policy-table.ts'
import type { BindingNode, ExchangeNode, RouteTarget } from '../routing/graph/node.ts'
import { VhostTopology } from '../routing/topology.ts'
import type { MetadataEvent, QueueDeletedReason } from '../schema/metadata-event.ts'
import { withQuorum } from '../schema/quorum.ts'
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
} from '../schema/record.ts'
import type { SitesRecord } from '../schema/sites/site.ts'
import { withoutSurplusStandbys } from '../standby/standby-set.ts'
import { withParted } from './parted.ts'
import { queueChangeCause } from './queue-change-cause.ts'
import { type MetadataState, parameterKey, permissionKey, topicPermissionKey } from './state.ts'

export class Change {
  readonly state: MetadataState
  /** The Raft index of the command. */
  readonly index: number
  readonly events: MetadataEvent[] = []

  constructor(state: MetadataState, index: number) {
    this.state = state
    this.index = index
  }

  setClusterName(name: string): void {
    this.state.clusterName = name
    this.events.push({ kind: 'clusterNameChanged', name })
  }

  enableFeatureFlag(name: string): void {
    this.state.featureFlags.add(name)
    this.events.push({ kind: 'featureFlagEnabled', name })
  }

  replaceSites(sites: SitesRecord): void {
    const before = this.state.sites
    this.state.sites = sites
    this.events.push({ kind: 'sitesChanged', sites, before })
  }

  startLineage(record: LineageRecord): void {
    this.state.lineages.push(record)
    this.events.push({ kind: 'lineageStarted', lineage: record })
  }

  /** The node has returned in the same incarnation, so it has not continued in another lineage. */
  endApart(node: NodeId): void {
    const { lineages } = this.state
    const current = lineages.at(-1)
    if (current?.apart === undefined) return
    const { apart: before, ...record } = current
    const apart = before.filter((one) => one.node !== node)
    lineages[lineages.length - 1] = apart.length === 0 ? record : { ...record, apart }
  }

  addVhost(record: VhostRecord): void {
    this.state.vhosts.set(record.name, new VhostTopology(record, this.state.routingCounter))
    this.state.totals.add(CLUSTER_WIDE, vhostBytes(record))
    this.state.permissionGeneration = this.index
    this.#routed({ kind: 'vhostAdded', vhost: record })
  }

  /**
   * Drops all bindings, queues and exchanges at once, without events. Nothing outside the vhost refers to them, and
   * removing them one by one would take several times as long.
   */
  emptyVhost(topology: VhostTopology): void {
    for (const queue of topology.queues.values()) this.state.unindexQueue(queue)
    topology.queues.clear()
    topology.exchanges.clear()
  }

  /** `records` are the queues that `emptyVhost` has dropped. */
  removeVhost(topology: VhostTopology, records: readonly QueueRecord[]): void {
    assert(topology.queues.size === 0 && topology.exchanges.size === 0, 'a deleted vhost is empty')
    const { name } = topology.record
    this.state.vhosts.delete(name)
    this.state.totals.add(name, -this.state.totals.bytesOf(name))
    this.state.totals.add(CLUSTER_WIDE, -vhostBytes(topology.record))
    this.state.permissionGeneration = this.index
    this.#routed({ kind: 'vhostDeleted', vhost: topology.record, queues: records.map((queue) => queue.name), records })
  }

  /** The new exchange follows the policy that matches its name. */
  addExchange(declared: DeclaredExchange): ExchangeRecord {
    const policy = this.state.policies.get(declared.vhost)?.match('exchange', declared.name)?.record
    const record = exchangeRecord(declared, policy?.name, policy?.definition, this.index)
    this.#topology(record.vhost).addExchange(record)
    this.state.totals.add(record.vhost, exchangeBytes(record))
    this.#routed({ kind: 'exchangeDeclared', exchange: record })
    return record
  }

  replaceExchange(node: ExchangeNode, exchange: ExchangeRecord): void {
    const before = node.record
    assert(before.name === exchange.name && before.type === exchange.type, 'an exchange keeps name and type')
    this.#topology(exchange.vhost).replaceExchange(node, exchange)
    this.state.totals.add(exchange.vhost, replacementBytes(exchangeBytes, before, exchange))
    this.#routed({ kind: 'exchangeChanged', exchange, before })
  }

  /** The exchange's bindings must have been removed. */
  removeExchange(node: ExchangeNode): void {
    assert(node.inbound.size === 0 && node.outbound.size === 0, 'a deleted exchange has no bindings')
    this.#topology(node.record.vhost).removeExchange(node)
    this.state.totals.add(node.record.vhost, -exchangeBytes(node.record))
    this.#routed({ kind: 'exchangeDeleted', exchange: node.record })
  }

  addQueue(record: QueueRecord): void {
    this.state.indexQueue(this.#topology(record.vhost).addQueue(record))
    this.state.totals.add(record.vhost, queueBytes(record))
    this.#routed({ kind: 'queueDeclared', queue: record })
  }

  /** Replaces the record that has the same uid. `gone` is a member that is being removed from the cluster. */
  replaceQueue(changed: QueueRecord, gone?: NodeId): void {
    const before = present(this.state.queueByUid(changed.uid))
    const queue = withQuorum(withParted(this.state, before, changed, gone))
    this.putQueue(this.state.shared.record(withoutSurplusStandbys(this.state, queue)))
  }

  /** Like `replaceQueue`, for a record whose `parted`, `quorum` and `isForming` are already up to date. */
  putQueue(queue: QueueRecord): void {
    const node = present(this.state.queuesByUid.get(queue.uid))
    const before = node.record
    assert(before.exclusiveOwner === queue.exclusiveOwner, 'a queue keeps its owner')
    this.#topology(queue.vhost).replaceQueue(node, queue)
    // A policy that reorders the queue changes `former`, which is the only part of its size that can change here.
    if (before.former !== queue.former) this.state.totals.add(queue.vhost, replacementBytes(queueBytes, before, queue))
    this.state.queueReplaced(before, node)
    this.#routed({ kind: 'queueChanged', queue, before, cause: queueChangeCause(this.state, before, queue) })
  }

  /** Replaces `before`, possibly under another name. */
  changeQueue(before: QueueRecord, changed: QueueRecord): void {
    const node = present(this.state.queuesByUid.get(changed.uid))
    const queue = withoutSurplusStandbys(this.state, withQuorum(withParted(this.state, before, changed)))
    this.#topology(queue.vhost).renameQueue(node, queue)
    this.state.totals.add(queue.vhost, replacementBytes(queueBytes, before, queue))
    this.state.queueReplaced(before, node)
    this.#routed({ kind: 'queueChanged', queue, before, cause: queueChangeCause(this.state, before, queue) })
  }

  /** The queue's bindings must have been removed. */
  removeQueue(queue: QueueRecord, reason: QueueDeletedReason): void {
    const topology = this.#topology(queue.vhost)
    const node = present(topology.queues.get(queue.name))
    assert(!node.isBound, 'a deleted queue has no bindings')
    topology.removeQueue(node)
    this.state.unindexQueue(node)
    this.state.totals.add(queue.vhost, -queueBytes(queue))
    this.#routed({ kind: 'queueDeleted', queue, reason })
  }

  /** Both ends must exist, and the binding must not. */
  addBinding(binding: BindingRecord): void {
    const topology = this.#topology(binding.vhost)
    const source = present(topology.exchanges.get(binding.source))
    const target = present(topology.target(binding.destination))
    this.state.totals.add(binding.vhost, bindingBytes(binding))
    this.#routed({ kind: 'bound', binding: topology.addBinding(binding, source, target) })
  }

  removeBinding(node: BindingNode): void {
    this.#topology(node.record.vhost).removeBinding(node)
    this.#unbound([node])
  }

  removeOutbound(exchange: ExchangeNode): void {
    this.#unbound(this.#topology(exchange.record.vhost).removeOutbound(exchange))
  }

  /** Returns the removed bindings, in order of creation. */
  removeInbound(target: RouteTarget): readonly BindingNode[] {
    const removed = this.#topology(target.record.vhost).removeInbound(target)
    this.#unbound(removed)
    return removed
  }

  /** The caller must update the affected queues and exchanges. */
  putPolicy(policy: PolicyRecord): Policy {
    this.events.push({ kind: 'policySet', policy })
    return putInto(this.state, this.state.policies, policy)
  }

  removePolicy(policy: PolicyRecord): void {
    this.events.push({ kind: 'policyCleared', policy })
    removeFrom(this.state, this.state.policies, policy)
  }

  /** The caller must update the affected queues. */
  putOperatorPolicy(policy: PolicyRecord): Policy {
    this.events.push({ kind: 'operatorPolicySet', policy })
    return putInto(this.state, this.state.operatorPolicies, policy)
  }

  removeOperatorPolicy(policy: PolicyRecord): void {
    this.events.push({ kind: 'operatorPolicyCleared', policy })
    removeFrom(this.state, this.state.operatorPolicies, policy)
  }

  putUser(user: UserRecord): void {
    const before = this.state.users.get(user.name)
    this.state.users.set(user.name, user)
    this.state.totals.add(CLUSTER_WIDE, replacementBytes(userBytes, before, user))
    this.#secured(before === undefined ? { kind: 'userAdded', user } : { kind: 'userChanged', user, before })
  }

  removeUser(user: UserRecord): void {
    this.state.users.delete(user.name)
    this.state.totals.add(CLUSTER_WIDE, -userBytes(user))
    this.#secured({ kind: 'userDeleted', user })
  }

  putPermission(permission: PermissionRecord): void {
    const key = permissionKey(permission.user, permission.vhost)
    this.state.totals.add(CLUSTER_WIDE, replacementBytes(permissionBytes, this.state.permissions.get(key), permission))
    this.state.permissions.set(key, permission)
    this.#secured({ kind: 'permissionsSet', permission })
  }

  removePermission(permission: PermissionRecord): void {
    this.state.permissions.delete(permissionKey(permission.user, permission.vhost))
    this.state.totals.add(CLUSTER_WIDE, -permissionBytes(permission))
    this.#secured({ kind: 'permissionsCleared', permission })
  }

  putTopicPermission(permission: TopicPermissionRecord): void {
    const key = topicPermissionKey(permission.user, permission.vhost, permission.exchange)
    const before = this.state.topicPermissions.get(key)
    this.state.totals.add(CLUSTER_WIDE, replacementBytes(topicPermissionBytes, before, permission))
    this.state.topicPermissions.set(key, permission)
    this.#secured({ kind: 'topicPermissionsSet', permission })
  }

  removeTopicPermission(permission: TopicPermissionRecord): void {
    const key = topicPermissionKey(permission.user, permission.vhost, permission.exchange)
    this.state.topicPermissions.delete(key)
    this.state.totals.add(CLUSTER_WIDE, -topicPermissionBytes(permission))
    this.#secured({ kind: 'topicPermissionsCleared', permission })
  }

  putParameter(parameter: ParameterRecord): void {
    const key = parameterKey(parameter)
    this.state.totals.add(parameter.vhost, replacementBytes(parameterBytes, this.state.parameters.get(key), parameter))
    this.state.parameters.set(key, parameter)
    this.events.push({ kind: 'parameterSet', parameter })
  }

  removeParameter(parameter: ParameterRecord): void {
    this.state.parameters.delete(parameterKey(parameter))
    this.state.totals.add(parameter.vhost, -parameterBytes(parameter))
    this.events.push({ kind: 'parameterCleared', parameter })
  }

  addMember(member: MemberRecord): void {
    this.state.putMember(member)
    this.events.push({ kind: 'memberAdded', member })
  }

  /** `kind` is the event to emit. */
  replaceMember(kind: 'memberChanged' | 'nodeUp' | 'nodeDown', member: MemberRecord): void {
    const before = present(this.state.members.get(member.id))
    this.state.putMember(member)
    if (kind !== 'memberChanged' && this.state.nodeStateChanged(member.id, kind === 'nodeUp', this.index)) {
      this.state.routingGeneration = this.index
    }
    this.events.push({ kind, member, before })
  }

  removeMember(member: MemberRecord): void {
    this.state.deleteMember(member.id)
    this.events.push({ kind: 'memberRemoved', member })
  }

  #topology(vhost: VhostName): VhostTopology {
    return present(this.state.vhosts.get(vhost), 'the vhost exists')
  }

  /** The bindings belong to one vhost. They share one event, because every listener examines each event. */
  #unbound(removed: readonly BindingNode[]): void {
    const [first] = removed
    if (first === undefined) return

    let bytes = 0
    for (const { record } of removed) bytes += bindingBytes(record)
    this.state.totals.add(first.record.vhost, -bytes)
    this.#routed({ kind: 'unbound', bindings: removed.map(({ record }) => record) })
  }

  #routed(event: MetadataEvent): void {
    this.state.routingGeneration = this.index
    this.events.push(event)
  }

  #secured(event: MetadataEvent): void {
    this.state.permissionGeneration = this.index
    this.events.push(event)
  }
}

function putInto(state: MetadataState, tables: MetadataState['policies'], policy: PolicyRecord): Policy {
  const table = tables.get(policy.vhost) ?? new PolicyTable(policy.vhost, state.featureFlags)
  tables.set(policy.vhost, table)
  state.totals.add(policy.vhost, replacementBytes(policyBytes, table.get(policy.name)?.record, policy))
  return table.put(policy)
}

function removeFrom(state: MetadataState, tables: MetadataState['policies'], policy: PolicyRecord): void {
  const table = present(tables.get(policy.vhost))
  table.remove(policy.name)
  state.totals.add(policy.vhost, -policyBytes(policy))
  if (table.size === 0) tables.delete(policy.vhost)
}
