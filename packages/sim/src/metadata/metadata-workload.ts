/**
 * Sends random metadata commands to random nodes, and records the confirmed ones. Names from a small pool make commands
 * collide. Names that are used once reveal a lost change or one that came back.
 */
import type { ProposeOutcome } from '@warren/cluster'
import type { Lineage, QueueName, UserName, VhostName } from '@warren/kernel'
import { type Command, type Metadata, validPasswordHashes } from '@warren/model'
import type { ClusterSafety } from '../checkers/cluster-safety.ts'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'
import { RandomCommand } from './random-command.ts'

/** Where a change was committed. */
type Confirmed = { readonly lineage: Lineage; readonly index: number; readonly atMs: number }

/** `isMerged`: whether every node that has to take part in merging the revocation has stayed a member. */
type Revocation = Confirmed & { isMerged(): boolean }

/** The prefix of names that are used once. */
const ONCE = 'once-'
const FIRST_PASSWORD = 'first'
/** The most changes that another side makes to a user whose access is being revoked. */
const CONFLICTS_MAX = 3
const ROOT = '/' as VhostName

export class MetadataWorkload {
  readonly #world: World
  readonly #safety: ClusterSafety
  readonly #nodes: () => readonly MetadataNode[]
  readonly #members: () => readonly MetadataNode[]
  /** Users added once: confirmed, and not deleted by anyone. */
  readonly #liveUsers = new Map<string, Confirmed>()
  /** Users whose addition and deletion were both confirmed. A late retry must not bring them back. */
  readonly #dead = new Map<string, Revocation>()
  /** Users whose first password was replaced by a confirmed change. */
  readonly #replaced = new Map<string, Revocation>()
  /** Users that were added once, and whose access has not been revoked yet. */
  readonly #toRevoke = new Set<UserName>()
  /** Queues whose one rename was confirmed, by their first name. */
  readonly #renamed = new Map<QueueName, Confirmed>()
  /** Queues that were declared once and have had no rename attempt. */
  readonly #toRename = new Set<QueueName>()
  readonly #commands: RandomCommand
  #serial = 0
  #isOver = false
  confirmed = 0
  refused = 0
  unavailable = 0
  barriers = 0

  /** `nodes` returns the nodes that accept clients. */
  constructor(
    world: World,
    safety: ClusterSafety,
    nodes: () => readonly MetadataNode[],
    members: () => readonly MetadataNode[],
  ) {
    this.#members = members
    this.#world = world
    this.#safety = safety
    this.#nodes = nodes
    this.#commands = new RandomCommand(world, nodes)
  }

  /** Sends a command at random intervals until the end of the run. */
  start(pauseMs: number): void {
    this.#world.schedule(this.#world.between(0, pauseMs * 2), () => {
      if (this.#isOver) return
      const node = this.#world.pick(this.#nodes())
      if (node !== undefined) this.#act(node)
      this.start(pauseMs)
    })
  }

  /** Adds a user whose access is going to be revoked. */
  addUser(node: MetadataNode): void {
    this.#addOnce(node, 1)
  }

  end(): void {
    this.#isOver = true
  }

  /**
   * Returns a check for the changes confirmed so far. It must pass on any replica that has caught up. `merged` names the
   * changes of other lineages that the replica must have too.
   */
  expectations(
    merged: 'none' | 'revocations' | 'all' = 'none',
    untilMs: number = Number.POSITIVE_INFINITY,
  ): (node: MetadataNode, metadata: Metadata) => void {
    const liveUsers = [...this.#liveUsers]
    const dead = [...this.#dead]
    const replaced = [...this.#replaced]
    const renamed = [...this.#renamed]
    return (node, metadata) => {
      const { name } = node
      const lineage = this.#safety.lineageOf(node)
      const isOf = (change: Confirmed) =>
        merged === 'all' ||
        (change.atMs <= untilMs && this.#safety.tree.includes(lineage, change.lineage, change.index))
      const isRevoked = (change: Revocation): boolean => isOf(change) || (merged === 'revocations' && change.isMerged())
      for (const [user, added] of liveUsers) {
        if (metadata.user(user as UserName) !== undefined || !isOf(added)) continue
        this.#world.fail(`${name} lost the user ${user}, confirmed at ${added.lineage}:${added.index}`)
      }
      for (const [user, deleted] of dead) {
        if (metadata.user(user as UserName) === undefined || !isRevoked(deleted)) continue
        this.#world.fail(`the deleted ${user} is back on ${name}`)
      }
      for (const [user, change] of replaced) {
        const record = metadata.user(user as UserName)
        const isValid = record !== undefined && validPasswordHashes(record, 0).includes(FIRST_PASSWORD)
        if (!isValid || !isRevoked(change)) continue
        this.#world.fail(`the former password of ${user} is valid on ${name}`)
      }
      for (const [first, change] of renamed) {
        // The queue may be gone: it is deleted with the only member that holds it.
        if (metadata.queue(ROOT, first)?.name !== first || !isOf(change)) continue
        this.#world.fail(`${name} lost the rename of ${first}, confirmed at ${change.lineage}:${change.index}`)
      }
    }
  }

  #act(node: MetadataNode): void {
    const roll = this.#world.random.next()
    if (roll < 0.25) this.#addOnce(node)
    else if (roll < 0.4) this.#barrier(node)
    else if (roll < 0.5) this.#declareOrRename(node)
    else if (roll < 0.6)
      this.revoke(node, this.#world.pick(this.#nodes().filter(({ lineage }) => lineage !== node.lineage)))
    else this.#propose(node, this.#commands.next(node), () => {})
  }

  #propose(node: MetadataNode, command: Command, done: (outcome: ProposeOutcome) => void): void {
    const { service } = node
    if (service === undefined) return
    const life = node.process.life
    let calls = 0
    this.#world.note(node.name, 'proposes', command)
    service.propose(command, (outcome) => {
      this.#world.note(node.name, 'is told', command.kind, outcome)
      if (node.process.life !== life) this.#world.fail(`${node.name} answers after its crash`)
      calls += 1
      if (calls > 1) this.#world.fail(`${node.name} answered ${command.kind} twice`)
      if (outcome.ok) this.confirmed += 1
      else if (outcome.error.kind === 'unavailable') this.unavailable += 1
      else this.refused += 1
      if (outcome.ok) this.#mustShow(node, command)
      done(outcome)
    })
  }

  /**
   * METADATA-3: the replica shows a change when it reports success. A name that others also use may have been deleted
   * since.
   */
  #mustShow(node: MetadataNode, command: Command): void {
    if (command.kind !== 'addUser' || !command.name.startsWith(ONCE)) return
    if (node.service?.current.user(command.name) === undefined)
      this.#world.fail(`${node.name} reports ${command.name} added and does not show it`)
  }

  #addOnce(node: MetadataNode, revocationChance = 0.3): void {
    this.#serial += 1
    const name = `${ONCE}${this.#serial}` as UserName
    this.#propose(node, { kind: 'addUser', name, passwordHash: FIRST_PASSWORD, tags: [] }, (added) => {
      if (!added.ok) return
      if (this.#world.chance(revocationChance)) {
        this.#toRevoke.add(name)
        return
      }
      if (this.#world.chance(0.5)) {
        this.#liveUsers.set(name, this.#whereConfirmed(node))
        return
      }
      const other = this.#world.pick(this.#nodes()) ?? node
      this.#propose(other, { kind: 'deleteUser', name }, (deleted) => {
        if (deleted.ok) this.#dead.set(name, this.#whereRevoked(other))
      })
    })
  }

  /** Revokes a user's access while a node of another side changes its tags or rotates its password (MERGE-2, MERGE-6). */
  revoke(node: MetadataNode, other: MetadataNode | undefined): void {
    // A side that has split off earlier lacks the newest users.
    const name = [...this.#toRevoke].findLast((user) =>
      [node, other].every((each) => each?.service?.current.user(user)),
    )
    if (other === undefined || name === undefined) return
    this.#toRevoke.delete(name)
    for (let changes = 1 + this.#world.random.below(CONFLICTS_MAX); changes > 0; changes -= 1) {
      const rotation: Command = { kind: 'changePassword', name, passwordHash: `other-${changes}`, keepOldUntilMs: 1 }
      const tagging: Command = { kind: 'setUserTags', name, tags: [`tag-${changes}`] }
      this.#propose(other, this.#world.chance(0.3) ? rotation : tagging, () => {})
    }
    const deletes = this.#world.chance(0.5)
    const command: Command = deletes ? { kind: 'deleteUser', name } : { kind: 'changePassword', name, passwordHash: '' }
    this.#propose(node, command, (outcome) => {
      if (outcome.ok) (deletes ? this.#dead : this.#replaced).set(name, this.#whereRevoked(node))
    })
  }

  /** A node renames its own queues, and keeps some in reserve: they are still available when it is cut off. */
  #declareOrRename(node: MetadataNode): void {
    const own = [...this.#toRename].filter((name) => node.service?.current.queue(ROOT, name)?.leader === node.id)
    const first = own.length > 0 && (own.length > 2 || node.service?.current.apart.length !== 0) ? own[0] : undefined
    if (first === undefined) {
      this.#serial += 1
      const name = `${ONCE}${this.#serial}` as QueueName
      const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
      const queue = { vhost: ROOT, name, ...flags, arguments: [], leader: node.id, mirrors: [] }
      this.#propose(node, { kind: 'declareQueue', ...queue }, (declared) => {
        if (declared.ok) this.#toRename.add(name)
      })
      return
    }
    this.#toRename.delete(first)
    const uid = node.service?.current.queue(ROOT, first)?.uid
    if (uid === undefined) return
    const name = `${first}-renamed` as QueueName
    this.#propose(node, { kind: 'changeQueue', uid, name, arguments: [], forgets: false }, (changed) => {
      if (changed.ok) this.#renamed.set(first, this.#whereConfirmed(node))
    })
  }

  #barrier(node: MetadataNode): void {
    const { service } = node
    const lineage = this.#safety.lineageOf(node)
    const floor = this.#safety.metadata.highestApplied(lineage)
    const check = this.expectations()
    service?.barrier((error) => {
      if (error !== undefined) return
      this.barriers += 1
      // A node that has continued alone cannot know the other side's changes.
      if (this.#safety.lineageOf(node) !== lineage) return
      this.#safety.metadata.barrierPassed(node.name, floor, service.status().appliedIndex)
      check(node, service.current)
    })
  }

  /** A reset and a removal give up the guarantee that a merge restores no access. */
  #whereRevoked(node: MetadataNode): Revocation {
    const side = this.#members().filter(({ lineage }) => lineage === node.lineage)
    const identities = [node, ...side].map(({ identity }) => identity)
    const haveStayed = (): boolean =>
      identities.every(({ id, role }) => this.#members().some((member) => member.id === id && member.role === role))
    return { ...this.#whereConfirmed(node), isMerged: haveStayed }
  }

  /** At the time of the response, the command is the last one applied. */
  #whereConfirmed(node: MetadataNode): Confirmed {
    return {
      lineage: this.#safety.lineageOf(node),
      index: node.service?.status().appliedIndex ?? 0,
      atMs: this.#world.nowMs,
    }
  }
}
