/** Random commands that use few names, so that they often collide. */
import type { FieldTable } from '@warren/codec'
import type {
  Epoch,
  ExchangeName,
  Incarnation,
  Lineage,
  NodeName,
  QueueName,
  QueueUid,
  RoutingKey,
  UserName,
  VhostName,
} from '@warren/kernel'
import * as fc from 'fast-check'
import { addMember, hare, mole, nodeDown, nodeUp, setDraining, table, vole } from '../metadata.arbitrary.ts'
import { policyCommand } from '../policies/policy.arbitrary.ts'
import type { Command } from './command.ts'
import type { BindingDestination } from './record.ts'
import { SWITCHOVER_STEPS } from './sites/site.ts'

const vhosts = fc.constantFrom('/', 'v1') as fc.Arbitrary<VhostName>
const exchanges = fc.constantFrom('', 'x1', 'x2', 'x3', 'x4', 'amq.topic', 'amq.new') as fc.Arbitrary<ExchangeName>
const queues = fc.constantFrom('q1', 'q2', 'q3', 'q4', 'amq.q') as fc.Arbitrary<QueueName>
const users = fc.constantFrom('guest', 'ann', 'bob') as fc.Arbitrary<UserName>
const nodes = fc.constantFrom(hare, mole, vole)
/** A node's supported flags. The field is absent rather than empty, as in a decoded command. */
const flags = fc.subarray(['one', 'two']).map((featureFlags) => (featureFlags.length === 0 ? {} : { featureFlags }))
const connections = fc.constantFrom('connection-1', 'connection-2')
const incarnations = fc.integer({ min: 1, max: 4 }) as fc.Arbitrary<Incarnation>
const uids = fc.integer({ min: 1, max: 30 }) as fc.Arbitrary<QueueUid>
const epochs = fc.integer({ min: 1, max: 3 }) as fc.Arbitrary<Epoch>
const patterns = fc.constantFrom('.*', '^q', '', '(')
const tags = fc.subarray(['administrator', 'monitoring'])
const routingKeys = fc.constantFrom('', 'a', 'a.b', '#', '*.b') as fc.Arbitrary<RoutingKey>
const destinations = fc.oneof(
  queues.map((name): BindingDestination => ({ kind: 'queue', name })),
  exchanges.map((name): BindingDestination => ({ kind: 'exchange', name })),
)
const bindingArguments = fc.constantFrom<FieldTable>(
  [],
  table({ a: { type: 'byte', value: 1 } }),
  table({ a: { type: 'byte', value: 1 }, 'x-match': { type: 'longstr', value: 'any' } }),
  table({ 'x-match': { type: 'longstr', value: 'any' }, a: { type: 'byte', value: 1 } }),
  table({ 'x-match': { type: 'longstr', value: 'zap' } }),
)
const exchangeArguments = fc.constantFrom<FieldTable>(
  [],
  table({ 'alternate-exchange': { type: 'longstr', value: 'x1' } }),
  table({ 'alternate-exchange': { type: 'byte', value: 1 } }),
)
const queueArguments = fc.constantFrom<FieldTable>(
  [],
  table({ 'x-message-ttl': { type: 'signedint', value: 1000 }, other: { type: 'array', value: [{ type: 'void' }] } }),
  table({ 'x-max-length': { type: 'short', value: -1 } }),
  table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } }),
)

/** `connection` present or absent, never undefined. */
const optionalConnection = fc
  .option(connections, { nil: undefined })
  .map((connection) => (connection === undefined ? {} : { connection }))
const bindingFacts = fc
  .record({
    vhost: vhosts,
    source: exchanges,
    destination: destinations,
    routingKey: routingKeys,
    arguments: bindingArguments,
  })
  .chain((facts) => optionalConnection.map((connection) => ({ ...facts, ...connection })))

const topologyCommands: fc.Arbitrary<Command>[] = [
  fc.record({
    kind: fc.constant('declareExchange' as const),
    vhost: vhosts,
    name: exchanges,
    type: fc.constantFrom('direct', 'fanout', 'topic', 'headers', 'nope'),
    durable: fc.boolean(),
    autoDelete: fc.boolean(),
    internal: fc.boolean(),
    arguments: exchangeArguments,
  }),
  fc.record({ kind: fc.constant('deleteExchange' as const), vhost: vhosts, name: exchanges, ifUnused: fc.boolean() }),
  fc
    .record({
      kind: fc.constant('declareQueue' as const),
      vhost: vhosts,
      name: queues,
      durable: fc.boolean(),
      autoDelete: fc.boolean(),
      exclusive: fc.boolean(),
      serverNamed: fc.boolean(),
      arguments: queueArguments,
      leader: nodes,
      mirrors: fc.uniqueArray(nodes, { maxLength: 2 }),
    })
    .chain((command) =>
      optionalConnection.map((connection) => ({
        ...command,
        ...connection,
        mirrors: command.mirrors.filter((node) => node !== command.leader),
      })),
    )
    .chain((command) =>
      fc.option(users, { nil: undefined }).map((user) => (user === undefined ? command : { ...command, user })),
    ),
  fc
    .record({ kind: fc.constant('deleteQueue' as const), vhost: vhosts, name: queues, force: fc.boolean() })
    .chain((command) => optionalConnection.map((connection) => ({ ...command, ...connection })))
    .chain((command) =>
      fc.option(uids, { nil: undefined }).map((uid) => (uid === undefined ? command : { ...command, uid })),
    ),
  fc.record({
    kind: fc.constant('changeQueue' as const),
    uid: uids,
    name: queues,
    arguments: queueArguments,
    forgets: fc.boolean(),
  }),
  bindingFacts.map((facts): Command => ({ kind: 'bind', ...facts })),
  bindingFacts.map((facts): Command => ({ kind: 'unbind', ...facts })),
  bindingFacts.map((facts): Command => ({ kind: 'changeBindings', changes: [{ kind: 'bind', ...facts }] })),
]

const operatorCommands: fc.Arbitrary<Command>[] = [
  flags.map(
    (featureFlags): Command => ({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', ...featureFlags }),
  ),
  fc.constantFrom('one', 'two').map((name): Command => ({ kind: 'enableFeatureFlag', name })),
  fc.array(nodes).map((ids): Command => ({ kind: 'enableAllFeatureFlags', names: ['one', 'two'], nodes: ids })),
  fc.record({ kind: fc.constant('addVhost' as const), name: vhosts, description: fc.string(), tags }),
  fc.record({ kind: fc.constant('deleteVhost' as const), name: vhosts }),
  fc.record({ kind: fc.constant('addUser' as const), name: users, passwordHash: fc.string(), tags }),
  fc.record({ kind: fc.constant('deleteUser' as const), name: users }),
  fc.record({ kind: fc.constant('changePassword' as const), name: users, passwordHash: fc.string() }),
  fc.record({
    kind: fc.constant('changePassword' as const),
    name: users,
    passwordHash: fc.string(),
    keepOldUntilMs: fc.maxSafeNat(),
  }),
  fc.record({ kind: fc.constant('endPasswordOverlap' as const), name: users }),
  fc.record({ kind: fc.constant('setUserTags' as const), name: users, tags }),
  fc.record({
    kind: fc.constant('setPermissions' as const),
    user: users,
    vhost: vhosts,
    configure: patterns,
    write: patterns,
    read: patterns,
  }),
  fc.record({ kind: fc.constant('clearPermissions' as const), user: users, vhost: vhosts }),
  fc.record({
    kind: fc.constant('setTopicPermissions' as const),
    user: users,
    vhost: vhosts,
    exchange: exchanges,
    write: patterns,
    read: patterns,
  }),
  fc
    .record({ kind: fc.constant('clearTopicPermissions' as const), user: users, vhost: vhosts })
    .chain((command) =>
      fc
        .option(exchanges, { nil: undefined })
        .map((exchange) => (exchange === undefined ? command : { ...command, exchange })),
    ),
  fc.record({ kind: fc.constant('setClusterName' as const), name: fc.constantFrom('c', 'd') }),
  fc.record({
    kind: fc.constant('setParameter' as const),
    component: fc.constantFrom('', 'vhost-limits', 'user-limits'),
    vhost: vhosts,
    name: fc.constantFrom('limits', 'guest'),
    value: fc.constantFrom('{"max-queues":1}', '{}', 'zz'),
  }),
  fc.record({
    kind: fc.constant('clearParameter' as const),
    component: fc.constantFrom('', 'vhost-limits'),
    vhost: vhosts,
    name: fc.constantFrom('limits', 'guest'),
  }),
]

const nodeCommands: fc.Arbitrary<Command>[] = [
  fc.tuple(nodes, fc.constantFrom('disc' as const, 'ram' as const)).map(([id, role]) => addMember(id, role)),
  fc.tuple(nodes, flags).map(([id, featureFlags]) => ({ ...addMember(id), ...featureFlags })),
  fc.record({ kind: fc.constant('removeMember' as const), id: nodes }),
  fc.record({
    kind: fc.constant('setMemberRole' as const),
    id: nodes,
    role: fc.constantFrom('disc' as const, 'ram' as const),
  }),
  fc
    .tuple(nodes, fc.constantFrom('rabbit@hare', 'rabbit@new'))
    .map(([id, name]): Command => ({ kind: 'renameMember', id, name: name as NodeName })),
  fc
    .tuple(nodes, incarnations, fc.subarray([hare, mole, vole]), incarnations)
    .map(([node, incarnation, reachableNodes, peerIncarnation]) =>
      nodeUp(node, incarnation, reachableNodes, peerIncarnation),
    ),
  fc.tuple(nodes, incarnations, flags).map(([node, incarnation, more]) => ({ ...nodeUp(node, incarnation), ...more })),
  fc.tuple(nodes, incarnations).map(([node, incarnation]) => nodeDown(node, incarnation)),
  fc
    .tuple(nodes, incarnations)
    .map(([node, incarnation]): Command => ({ kind: 'nodeDown', node, incarnation, planned: true })),
  fc.tuple(nodes, nodes, incarnations).map(
    ([node, other, incarnation]): Command => ({
      kind: 'nodeDown',
      node,
      incarnation,
      restarted: [{ node: other, incarnation }],
    }),
  ),
  fc
    .tuple(fc.constantFrom('nodeUnreachable', 'nodeReturned', 'nodeDown'), nodes, incarnations, fc.nat(1))
    .map(([kind, node, incarnation, returns]) => ({ ...nodeDown(node, incarnation), kind, returns }) as Command),
  fc.record({
    kind: fc.constant('growSyncSet' as const),
    uid: uids,
    epoch: epochs,
    node: nodes,
    mirrorsChangedAt: uids,
  }),
  fc
    .tuple(nodes, incarnations, fc.boolean())
    .map(([node, incarnation, isDraining]) => setDraining(node, incarnation, isDraining)),
  fc.record({
    kind: fc.constant('setDemotion' as const),
    node: nodes,
    incarnation: incarnations,
    demotion: fc.constantFrom('slow', 'hung', undefined),
  }),
  fc.record(
    {
      kind: fc.constant('yieldReplica' as const),
      uid: uids,
      epoch: epochs,
      node: nodes,
      to: nodes,
      reachableNodes: fc.array(fc.record({ node: nodes, incarnation: incarnations }), { minLength: 1, maxLength: 2 }),
      notBehind: fc.array(nodes, { minLength: 1, maxLength: 2 }),
    },
    { requiredKeys: ['kind', 'uid', 'epoch', 'node', 'to'] },
  ),
  fc.record({ kind: fc.constant('reserveIndexes' as const), uid: uids, epoch: epochs, lastRange: fc.nat(6) }),
  fc.record({ kind: fc.constant('shrinkSyncSet' as const), uid: uids, epoch: epochs, node: nodes }),
  fc.record(
    { kind: fc.constant('transferLeader' as const), uid: uids, to: nodes, isRescue: fc.constant(true as const) },
    { requiredKeys: ['kind', 'uid', 'to'] },
  ),
  fc.record({ kind: fc.constantFrom('addReplica' as const, 'removeReplica' as const), uid: uids, node: nodes }),
  fc.record({ kind: fc.constantFrom('moveQueue' as const, 'moveReplica' as const), uid: uids, node: nodes }),
  fc.record({
    kind: fc.constant('setQueuePaused' as const),
    vhost: vhosts,
    name: queues,
    pausedAtMs: fc.constantFrom(0, 1_800_000_000_000, undefined),
  }),
  fc.record(
    {
      kind: fc.constant('setFailureDomain' as const),
      node: nodes,
      zone: fc.constantFrom('a', 'b', undefined),
      machine: fc.constantFrom('m', undefined),
      tags: fc.constantFrom([{ name: 'rack', value: '1' }], [{ name: 'rack', value: '2' }]),
    },
    { requiredKeys: ['kind', 'node', 'zone', 'machine'] },
  ),
  fc.oneof(
    fc.record({ kind: fc.constant('spreadReplicas' as const), uid: uids }),
    fc.record({ kind: fc.constant('rebuildReplica' as const), uid: uids, node: nodes }),
    fc.record({ kind: fc.constant('growReplicas' as const), uid: uids, size: fc.nat(4) }),
  ),
  fc.tuple(connections, fc.array(uids, { maxLength: 2 })).map(
    ([connection, queues]): Command => ({
      kind: 'connectionClosed',
      connection,
      ...(queues.length > 0 && { queues }),
    }),
  ),
  fc
    .tuple(fc.nat(40), fc.nat(40))
    .map(([upTo, sharedUpTo]): Command => ({ kind: 'settleDefinitions', upTo, ...(sharedUpTo > 0 && { sharedUpTo }) })),
  fc
    .tuple(fc.integer({ min: 1, max: 3 }), nodes, fc.subarray([hare, mole]), fc.boolean(), incarnations)
    .map(([lineage, node, forgotten, isForced, incarnation]) => {
      const how = isForced ? { takesOver: true } : { apart: [{ node: hare, incarnation }] }
      return { kind: 'startLineage', lineage: lineage as Lineage, node, forgotten, ...how }
    }),
]

const siteCommands: fc.Arbitrary<Command>[] = [
  fc.tuple(nodes, fc.constantFrom('east', 'west')).map(([id, site]) => ({ ...addMember(id), site })),
  fc.tuple(nodes, incarnations).map(([node, incarnation]): Command => {
    const facts = { host: 'host', clusterPort: 1, amqpPort: 2, version: '1', featureFlags: ['one', 'two'] }
    return { kind: 'standbyUp', node, incarnation, ...facts }
  }),
  fc.record({
    kind: fc.constant('setStandbyVhosts' as const),
    vhosts: fc.option(fc.array(vhosts, { maxLength: 2 }), { nil: undefined }),
  }),
  fc.record({ kind: fc.constant('finishRebalance' as const), begunAt: uids }),
  fc.record(
    {
      kind: fc.constant('reportLogLoss' as const),
      node: nodes,
      incarnation: fc.integer({ min: 1, max: 4 }),
      lacksFiles: fc.constant(true),
    },
    { requiredKeys: ['kind', 'node', 'incarnation'] },
  ),
  fc.record({
    kind: fc.constant('restoreStream' as const),
    uid: uids,
    epoch: fc.integer({ min: 1, max: 4 }),
    earlierRestores: fc.nat(2),
  }),
  fc.record({ kind: fc.constant('finishRestore' as const), uid: uids, epoch: fc.integer({ min: 1, max: 4 }) }),
  fc.constantFrom<Command>({ kind: 'rebalanceStandby' }, { kind: 'invalidateStandbyLag' }, { kind: 'beginSwitchover' }),
  fc.record({
    kind: fc.constant('advanceSwitchover' as const),
    begunAt: uids,
    step: fc.constantFrom(...SWITCHOVER_STEPS),
  }),
  fc.tuple(fc.integer({ min: 1, max: 9 }), nodes).map(
    ([lineage, node]): Command => ({
      kind: 'startLineage',
      lineage: lineage as Lineage,
      node,
      forgotten: [],
      promotesSite: true,
      ...(lineage % 3 === 0 && { knownPromotions: lineage / 3 }),
      ...(lineage % 4 === 0 && { unreachable: [hare] }),
    }),
  ),
]

/** The commands that concern the standby site. */
export const siteCommand: fc.Arbitrary<Command> = fc.oneof(...siteCommands)

const sides = nodes.map((node) => [{ node, incarnation: 2 as Incarnation }])
const mergeCommand: fc.Arbitrary<Command> = fc
  .tuple(fc.oneof(...topologyCommands, ...operatorCommands, policyCommand), fc.nat(3), fc.boolean(), sides)
  .map(([command, seen, isRecreated, side]) => ({
    kind: 'mergeDefinition',
    command,
    seen: [`${seen}`],
    isRecreated,
    side,
    ...(seen === 0 && { formerPasswords: ['hash'], deletionId: 'deletion' }),
    ...(seen <= 1 && { hasSameTags: seen === 0, passwordChangeId: 'change' }),
  }))

/** Commands about exchanges, queues and bindings twice as often as the others. */
export const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  ...topologyCommands,
  ...topologyCommands,
  ...operatorCommands,
  policyCommand,
  mergeCommand,
  ...nodeCommands,
  siteCommand,
)
