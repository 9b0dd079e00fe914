/**
 * Projects each node group onto one node, for the HTTP API, ctl and the metrics.
 *
 * PROJECTION-1 A field, column or label that RabbitMQ also has names a group by its first node, lists it once, and has the
 * figures of all its processes. Monitoring tools select by the name that they were given, and would miss the rest.
 * PROJECTION-2 Only Warren's own fields name an additional node. So do pids, which identify an object in its process.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import { isMemberLive, type MemberRecord, type Metadata, nodeGroupOf, siblingsOf } from '@warren/model'
import type { Place } from './node-control.ts'
import type { DiskSnapshot, DiskWork, NodeSnapshot, NodeTotals, ThreadLoad } from './node-reports.ts'

type Members = Pick<ReadonlyMap<NodeId, MemberRecord>, 'get'>
type Roster = Pick<Metadata, 'allMembers'>

/** PROJECTION-1. The id stands in for the name of a removed member. */
export function shownNode(members: Members, node: NodeId): string {
  const member = members.get(node)
  return member === undefined ? node : nodeGroupOf(member)
}

/** A queue has two replicas in a group while it moves within that group. */
export function shownNodes(members: Members, nodes: readonly NodeId[]): readonly string[] {
  return [...new Set(nodes.map((node) => shownNode(members, node)))]
}

/** As `shownNode`, for a node's name. */
export function shownName(roster: Roster, name: string): string {
  for (const member of roster.allMembers()) if (member.name === name) return nodeGroupOf(member)
  return name
}

/** Where an object is. `process` is Warren's own field, and is present only for an additional node (PROJECTION-2). */
export function nodeFields(member: Pick<MemberRecord, 'name' | 'firstNode'>): { node: string; process?: string } {
  return member.firstNode === undefined ? { node: member.name } : { node: member.firstNode, process: member.name }
}

/** The items of each group by its name, beginning with that of its first node. */
export function byGroup<Item>(
  items: Iterable<Item>,
  memberOf: (item: Item) => MemberRecord,
): ReadonlyMap<NodeName, readonly Item[]> {
  const isAdditional = (item: Item): number => Number(memberOf(item).firstNode !== undefined)
  const sorted = [...items].sort((one, other) => isAdditional(one) - isAdditional(other))
  return Map.groupBy(sorted, (item) => nodeGroupOf(memberOf(item)))
}

/** A surplus node that is down does not count, because the group serves without it. */
export function isExpectedProcess(member: MemberRecord): boolean {
  return member.firstNode === undefined || isMemberLive(member)
}

/** RabbitMQ's `cluster_state` of a vhost. */
export function groupStates(members: Iterable<MemberRecord>): readonly (readonly [name: string, state: string])[] {
  return Array.from(
    byGroup(members, (member) => member),
    ([name, group]) => [name, group.filter(isExpectedProcess).every(({ running }) => running) ? 'running' : 'stopped'],
  )
}

/** For each group, the other groups that it cannot reach. A stalled process of its own is no network partition. */
export function groupPartitions({ app }: Pick<Place, 'app'>): ReadonlyMap<string, readonly string[]> {
  const partitions = new Map<string, readonly string[]>()
  for (const { node, cannotReach } of app.partitions()) {
    const own = shownName(app.metadata, node)
    const others = new Set(cannotReach.map((name) => shownName(app.metadata, name)))
    others.delete(own)
    if (others.size > 0) partitions.set(own, [...others])
  }
  return partitions
}

/** One snapshot for each group whose first node has responded. */
export function snapshotsOfGroups(roster: Roster, snapshots: readonly NodeSnapshot[]): readonly NodeSnapshot[] {
  const groups = Map.groupBy(snapshots, ({ name }) => shownName(roster, name))
  return snapshots.flatMap((first) => {
    const additional = groups.get(first.name)?.filter((one) => one !== first)
    return additional === undefined ? [] : mergeSnapshots(first, additional)
  })
}

/** The facts of the machine, such as its listeners and its free disk space, are those of `own`. */
export function mergeSnapshots(own: NodeSnapshot, siblings: readonly NodeSnapshot[]): NodeSnapshot {
  if (siblings.length === 0) return own
  const all = [own, ...siblings]
  const disks = all.flatMap(({ disk }) => disk ?? [])
  const diskWork = (kind: keyof DiskSnapshot): DiskWork => disks.map((disk) => disk[kind]).reduce(addNumbers)
  const sum = (figure: (snapshot: NodeSnapshot) => number): number => all.reduce((total, one) => total + figure(one), 0)
  const partBytes = (name: string): number => sum(({ memory }) => new Map(memory.parts).get(name) ?? 0)
  const uses = all.flatMap(({ memoryUses }) => memoryUses)
  // The lists end with the current second, but a younger process has a shorter one.
  const longest = (key: 'loopDelayMsBySecond' | 'loopDelayCpuMsBySecond'): number[] =>
    own[key].map((_, index) => Math.max(...all.map((one) => one[key].at(index - own[key].length) ?? 0)))
  return {
    ...own,
    alarms: [...new Set(all.flatMap(({ alarms }) => alarms))],
    ...(disks.length > 0 && {
      disk: { reads: diskWork('reads'), writes: diskWork('writes'), syncs: diskWork('syncs') },
    }),
    connectionCount: sum((one) => one.connectionCount),
    memoryLimitBytes: sum((one) => one.memoryLimitBytes),
    loopDelayMsBySecond: longest('loopDelayMsBySecond'),
    loopDelayCpuMsBySecond: longest('loopDelayCpuMsBySecond'),
    ...(own.threads && { threads: own.threads.map((thread) => busiestOf(thread, siblings)) }),
    fileDescriptors: all.map((one) => one.fileDescriptors).reduce(addNumbers),
    memoryUses: [...Map.groupBy(uses, ({ use }) => use).values()].map((same) => same.reduce(addNumbers)),
    memory: {
      totalBytes: sum(({ memory }) => memory.totalBytes),
      parts: own.memory.parts.map(([name]) => [name, partBytes(name)]),
    },
  }
}

/** The busiest of the group's threads with the name of `own`. */
function busiestOf(own: ThreadLoad, siblings: readonly NodeSnapshot[]): ThreadLoad {
  const others = siblings.flatMap(({ threads = [] }) => threads.filter(({ name }) => name === own.name))
  return others.reduce((busiest, next) => (next.load > busiest.load ? next : busiest), own)
}

export function mergeLogins(all: readonly NodeTotals[]): Pick<NodeTotals, 'logins'> {
  const none = { succeeded: 0, failed: 0 }
  const sums: Record<string, typeof none> = {}
  for (const [protocol, counts] of all.flatMap(({ logins }) => Object.entries(logins)))
    sums[protocol] = addNumbers(counts, sums[protocol] ?? none)
  return { logins: { amqp091: none, http: none, ...sums } }
}

/** The fields that are not numbers are those of `one`. */
function addNumbers<Figures extends object>(one: Figures, other: Figures): Figures {
  const sums = Object.entries(one).flatMap(([key, value]) =>
    typeof value === 'number' ? [[key, value + Number(other[key as keyof Figures])]] : [],
  )
  return { ...one, ...Object.fromEntries(sums) }
}

/** Whether `id` is this node, or another node of its group. "Local" in commands and health checks covers both. */
export function isLocalNode({ node, app: { metadata } }: Place, id: NodeId): boolean {
  if (id === node.id) return true
  const [self, other] = [metadata.member(node.id), metadata.member(id)]
  return self !== undefined && other !== undefined && siblingsOf([other], self).length > 0
}

/** The other nodes of this node's group that can respond. */
export function reachableSiblings(place: Place): readonly NodeId[] {
  const { node, app } = place
  return [...app.metadata.members()]
    .filter(({ id, running }) => running && id !== node.id && isLocalNode(place, id))
    .flatMap(({ id, name }) => (app.view().reaches.includes(name) ? id : []))
}
