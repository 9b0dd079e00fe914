/**
 * Checks Raft's safety properties (figure 3 of the paper) on every event: election safety, log matching, leader
 * completeness and state machine safety. It also checks that every vote and acknowledgement is on its sender's disk.
 */
import type { Configuration, Entry, HardState, Message, RaftNode } from '@warren/raft'
import type { World } from '../world/world.ts'
import { digestBytes, digestNumbers } from './digest.ts'

type Placed = { readonly digest: number; readonly previousTerm: number }
/** `knownInTerm`: it was committed in this term or before. */
type Committed = { readonly term: number; readonly digest: number; readonly knownInTerm: number }

/** The part of a disk's state that the checker reads. */
interface DurableRaft {
  readonly hardState: HardState
  readonly lastIndex: number
}

/** The part of a durable log that the checker reads. */
export interface DurableLog extends DurableRaft {
  /** The first entry after the snapshot. */
  readonly firstIndex: number
  termAt(index: number): number | undefined
}

export class RaftSafety {
  readonly #world: World
  readonly #leaders = new Map<number, string>()
  readonly #placed = new Map<string, Placed>()
  readonly #committed: (Committed | undefined)[] = []
  readonly #hashes = new Map<number, number | string>()
  #lastCommitted: number

  /** `snapshotIndex` is the index after which the logs begin. */
  constructor(world: World, snapshotIndex = 0) {
    this.#world = world
    this.#lastCommitted = snapshotIndex
  }

  /** The highest index that anyone has applied. */
  get lastCommitted(): number {
    return this.#lastCommitted
  }

  termAt(index: number): number | undefined {
    return this.#committed[index]?.term
  }

  committed(index: number): { readonly term: number; readonly knownInTerm: number } | undefined {
    return this.#committed[index]
  }

  get terms(): number {
    return this.#leaders.size
  }

  /** Election safety: a term has at most one leader. Returns true if this leader is new. */
  leads(id: string, term: number): boolean {
    const known = this.#leaders.get(term)
    if (known === id) return false
    if (known !== undefined) this.#world.fail(`term ${term} has two leaders: ${known} and ${id}`)
    this.#leaders.set(term, id)
    return true
  }

  /** Leader completeness: a leader's log has everything committed before. */
  ledBy(node: RaftNode): void {
    if (!this.leads(node.id, node.term)) return
    for (let index = node.firstIndex; index <= this.#lastCommitted; index += 1) {
      const committed = this.#committed[index]
      // A candidate that was slow to count its votes may lead an old term while a later one commits.
      if (committed === undefined || committed.knownInTerm >= node.term) continue
      if (node.termAt(index) === committed.term) continue
      this.#world.fail(`leader ${node.id} of term ${node.term} lacks the entry committed at ${index}`)
    }
  }

  /** Log matching, by induction: an index and term determine the content and the preceding entry. */
  appended(node: string, entries: readonly Entry[], termBefore: number): void {
    let previousTerm = termBefore
    for (const entry of entries) {
      const key = `${entry.index}:${entry.term}`
      const known = this.#placed.get(key)
      const digest = digestEntry(entry)
      if (known === undefined) this.#placed.set(key, { digest, previousTerm })
      else if (known.digest !== digest || known.previousTerm !== previousTerm) {
        this.#world.fail(`RAFT-3: ${node} appended another entry at index ${entry.index}, term ${entry.term}`)
      }
      previousTerm = entry.term
    }
  }

  /** State machine safety: all nodes apply the same entry at the same index. */
  applied(node: string, entry: Entry, nodeTerm: number): void {
    const digest = digestEntry(entry)
    const known = this.#committed[entry.index]
    if (known === undefined) {
      this.#committed[entry.index] = { term: entry.term, digest, knownInTerm: nodeTerm }
      this.#lastCommitted = Math.max(this.#lastCommitted, entry.index)
    } else if (known.term !== entry.term || known.digest !== digest) {
      this.#world.fail(`RAFT-5: ${node} applied another entry at ${entry.index}: term ${entry.term}, not ${known.term}`)
    }
  }

  /** Like `applied`, for a caller that knows only the entry's term. */
  committedAt(node: string, index: number, term: number, nodeTerm: number): void {
    const known = this.#committed[index]
    if (known === undefined) {
      this.#committed[index] = { term, digest: 0, knownInTerm: nodeTerm }
      this.#lastCommitted = Math.max(this.#lastCommitted, index)
    } else if (known.term !== term) {
      this.#world.fail(`${node} applied another entry at ${index}: term ${term}, not ${known.term}`)
    }
  }

  /** The state after `index` is the same wherever it is computed. */
  stateAt(node: string, index: number, hash: number | string): void {
    const known = this.#hashes.get(index)
    if (known === undefined) this.#hashes.set(index, hash)
    else if (known !== hash) this.#world.fail(`${node} has another state at ${index}: ${hash}, not ${known}`)
  }

  /**
   * Persist, then send: a vote or an acknowledgement on the wire is on the disk. A node with a full disk may
   * acknowledge up to `committed` without that (DRIVER-7).
   */
  sent(message: Message, disk: DurableRaft, committed = 0): void {
    const safeIndex = Math.max(disk.lastIndex, committed)
    switch (message.kind) {
      case 'requestVote':
        if (!message.preVote) this.#mustHaveTerm(message, disk, message.from)
        return
      case 'requestVoteReply':
        if (message.granted && !message.preVote) this.#mustHaveTerm(message, disk, message.to)
        return
      case 'appendEntries':
      case 'installSnapshot':
        this.leads(message.from, message.term)
        this.#mustHaveTerm(message, disk, message.from)
        return
      case 'appendEntriesReply':
        if (message.accepted && safeIndex < message.matchIndex && disk.hardState.term <= message.term) {
          this.#world.fail(`${message.from} acknowledged ${message.matchIndex}, its disk ends at ${disk.lastIndex}`)
        }
        return
      case 'installSnapshotReply':
        if (message.installed && safeIndex < message.snapshotIndex) {
          this.#world.fail(`${message.from} acknowledged a snapshot that its disk does not hold`)
        }
        return
      default:
        return
    }
  }

  #mustHaveTerm(message: Message, disk: DurableRaft, votedFor: string): void {
    const { term, votedFor: vote } = disk.hardState
    if (term > message.term || (term === message.term && vote === votedFor)) return
    this.#world.fail(
      `${message.from} sent ${message.kind} in term ${message.term} before its disk has that term and vote`,
    )
  }
}

function digestEntry(entry: Entry): number {
  const configuration: Configuration | undefined = entry.configuration
  const members = configuration === undefined ? 0 : digestText(JSON.stringify(configuration))
  return digestNumbers(digestBytes(entry.data), entry.kind.length, members)
}

function digestText(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i += 1) hash = digestNumbers(hash, text.charCodeAt(i))
  return hash
}
