/**
 * A server's roles and the transitions between them (Raft figure 4, with pre-vote). Messages and ticks are dispatched
 * from here to `Follower` and `Leadership`.
 *
 * The order is follower -> preCandidate -> candidate -> leader. A higher term, another leader or a lost quorum makes
 * the server a follower again.
 *
 * A follower that is not a voter is a learner. It campaigns only if the entry that removed its vote is not known to be
 * committed, or if its host asks for that, and then does not count its own vote.
 */
import { assert, assertNever, fail, type Result } from '@warren/kernel'
import { Follower } from './follower/follower.ts'
import { Leadership, type NewEntry } from './leader/leadership.ts'
import { isVoter, type PeerId, quorumOf } from './protocol/configuration.ts'
import type { Message, ReadIndex, RequestVote, RequestVoteReply } from './protocol/message.ts'
import type { ReadIndexError, Role } from './protocol/ready.ts'
import type { RaftState } from './state/raft-state.ts'

type RoleState =
  | { readonly kind: 'follower'; readonly follower: Follower }
  | { readonly kind: 'preCandidate' | 'candidate'; readonly granted: Set<PeerId>; readonly refused: Set<PeerId> }
  | { readonly kind: 'leader'; readonly leadership: Leadership }

/** The delay between consecutive candidates. An election among reachable servers takes no longer than this. */
const RANK_TICKS = 2
/** How long an ignored pre-vote is remembered. Servers notice a leader's exit within milliseconds of each other. */
const IGNORED_TICKS = 2

export class Member {
  readonly #state: RaftState
  #role: RoleState
  #leader: PeerId | undefined = undefined
  /** Ticks since the last message from the leader, or since this election began. */
  #electionElapsedTicks = 0
  #electionTimeout = 0
  /** The last pre-vote that was ignored because the leader seemed alive (RAFT-8). `leaderGone` answers it. */
  #ignored: { readonly request: RequestVote; ticksLeft: number } | undefined = undefined
  /** After `leaderGone`: this server is the only other voter, so it campaigns at once if the first one cannot win. */
  #isSecondOfTwo = false

  constructor(state: RaftState) {
    this.#state = state
    this.#role = { kind: 'follower', follower: new Follower(state) }
    this.#restartElectionTimer()
  }

  get role(): RoleState {
    return this.#role
  }

  get roleName(): Role {
    return this.#role.kind === 'follower' && !this.#isVoter ? 'learner' : this.#role.kind
  }

  get leader(): PeerId | undefined {
    return this.#leader
  }

  tick(): void {
    const role = this.#role
    if (this.#ignored !== undefined) this.#ignored.ticksLeft -= 1
    if (role.kind === 'leader') {
      if (!role.leadership.tick()) this.#follow(this.#state.term, undefined)
      return
    }
    if (role.kind === 'follower') role.follower.tick()
    this.#electionElapsedTicks += 1
    if (this.#electionElapsedTicks < this.#electionTimeout) return
    if (this.#mayLead) this.#preCampaign()
    else this.#follow(this.#state.term, undefined)
  }

  step(message: Message): void {
    const { term } = this.#state
    if (message.term > term && !this.#admitHigherTerm(message)) return
    if (message.term < term) this.#answerOldTerm(message)
    else this.#dispatch(message)
  }

  campaign(): void {
    if (this.#role.kind !== 'leader' && this.#mayLead) this.#preCampaign()
  }

  /**
   * Starts an election because the host believes that the leader's process has ended. Safety does not depend on this
   * hint, and a wrong one raises no term: a pre-vote succeeds only if a majority has lost the leader. The first voter
   * campaigns at once and the others one after another, so that they do not split the vote.
   */
  leaderGone(): void {
    if (this.#role.kind !== 'follower' || this.#leader === undefined) return
    const gone = this.#leader
    const { id, term, log } = this.#state
    this.#follow(term, undefined)
    const others = log.configuration.voters.filter((voter) => voter !== gone).sort()
    const rank = others.indexOf(id)
    if (rank === 0) this.campaign()
    // The first voter tries once more before the second begins, in case its pre-vote came too early for the others.
    if (rank >= 0) this.#electionTimeout = Math.min(this.#electionTimeout, Math.max(RANK_TICKS, 1 + RANK_TICKS * rank))
    this.#isSecondOfTwo = rank === 1 && others.length === 2
    const ignored = this.#ignored
    this.#ignored = undefined
    if (ignored !== undefined && ignored.ticksLeft > 0) this.step(ignored.request)
  }

  /**
   * Becomes leader without an election. The entry follows `lastKept`, and its configuration has this server as its only
   * voter.
   */
  forceLeadership(first: NewEntry, lastKept: number): void {
    this.#leaveRole()
    this.#state.log.truncateFrom(lastKept + 1)
    this.#state.enterTerm(this.#state.term + 1, this.#state.id)
    this.#lead(first)
  }

  readIndex(context: number): Result<undefined, ReadIndexError> {
    switch (this.#role.kind) {
      case 'leader':
        return this.#role.leadership.read(context, this.#state.id)
      case 'follower':
        return this.#role.follower.forwardRead(context, this.#leader)
      default:
        return fail({ kind: 'notLeader', leader: undefined })
    }
  }

  /** Only a leader defers messages to the end of the turn. */
  flush(): void {
    if (this.#role.kind === 'leader') this.#role.leadership.flush()
  }

  /** Call after a persist, which may have made this server's own vote or new entries durable. */
  persisted(): void {
    if (this.#role.kind === 'candidate') this.#leadIfElected(this.#role.granted)
    if (this.#role.kind === 'follower') this.#role.follower.persisted()
    if (this.#role.kind !== 'leader') return
    this.#role.leadership.persisted()
    this.#retireIfDone()
  }

  get #isVoter(): boolean {
    return isVoter(this.#state.log.configuration, this.#state.id)
  }

  get #mayLead(): boolean {
    const { candidacy, log, id } = this.#state
    if (candidacy === 'never') return false
    return !this.#abstains && (candidacy === 'always' || log.mayLead(id))
  }

  get #abstains(): boolean {
    return this.#state.isPassive || this.#state.isWriteBehind
  }

  /** Whether this server's own vote is a majority. */
  get #isAlone(): boolean {
    return this.#isVoter && this.#state.log.configuration.voters.length === 1
  }

  /** Whether a leader is known to be alive. Vote requests are then ignored (RAFT-8). */
  get #hasLease(): boolean {
    if (this.#role.kind === 'leader') return true // The quorum check makes an isolated leader step down in time.
    return this.#leader !== undefined && this.#electionElapsedTicks < this.#state.limits.electionTicks
  }

  /**
   * A higher term makes this server a follower (Raft §5.1), except for pre-votes and for vote requests while the leader
   * is alive. Returns whether the message should be processed.
   */
  #admitHigherTerm(message: Message): boolean {
    switch (message.kind) {
      case 'requestVote':
        if (this.#hasLease && message.preVote) this.#ignored = { request: message, ticksLeft: IGNORED_TICKS }
        if (this.#hasLease && !message.transfer) return false
        if (message.preVote) return true
        break
      case 'requestVoteReply':
        if (message.preVote && message.granted) return true
        break
      default:
        break
    }
    this.#follow(message.term, isFromLeader(message) ? message.from : undefined)
    return true
  }

  /** Sends the current term to a server in an older term. A deposed leader would otherwise keep sending. */
  #answerOldTerm(message: Message): void {
    const { id, term } = this.#state
    const { from: to } = message
    switch (message.kind) {
      case 'requestVote':
        this.#state.send({ kind: 'requestVoteReply', from: id, to, term, preVote: message.preVote, granted: false })
        return
      case 'appendEntries':
      case 'heartbeat':
      case 'installSnapshot':
        // Only the term of this reply matters.
        this.#state.send({ kind: 'heartbeatReply', from: id, to, term, readRound: 0, lastIndex: undefined })
        return
      case 'readIndex':
        this.#refuseRead(message)
        return
      default:
        return
    }
  }

  #dispatch(message: Message): void {
    const role = this.#role
    switch (message.kind) {
      case 'requestVote':
        this.#answerVote(message)
        return
      case 'requestVoteReply':
        this.#countVote(message)
        return
      case 'appendEntries':
        this.#followLeader(message.from).appendEntries(message)
        return
      case 'heartbeat':
        this.#followLeader(message.from).heartbeat(message)
        return
      case 'installSnapshot':
        this.#followLeader(message.from).installSnapshot(message)
        return
      case 'appendEntriesReply':
        if (role.kind === 'leader') role.leadership.appendAnswered(message)
        this.#retireIfDone()
        return
      case 'heartbeatReply':
        if (role.kind === 'leader') role.leadership.heartbeatAnswered(message)
        return
      case 'installSnapshotReply':
        if (role.kind === 'leader') role.leadership.snapshotAnswered(message)
        return
      case 'timeoutNow':
        if (role.kind === 'follower' && this.#mayLead) this.#campaign(true)
        return
      case 'readIndex':
        if (role.kind !== 'leader' || !role.leadership.read(message.context, message.from).ok) this.#refuseRead(message)
        return
      case 'readIndexReply':
        if (role.kind === 'follower') role.follower.readAnswered(message)
        return
      default:
        assertNever(message)
    }
  }

  /** Handles a message from this term's leader: follows that leader and resets the election timer. */
  #followLeader(leader: PeerId): Follower {
    assert(this.#role.kind !== 'leader', 'two leaders in one term')
    assert(this.#leader === undefined || this.#leader === leader, 'two leaders in one term')
    if (this.#role.kind !== 'follower' || this.#leader !== leader) return this.#follow(this.#state.term, leader)
    this.#electionElapsedTicks = 0
    return this.#role.follower
  }

  /** Raft §5.2 and §5.4.1. A pre-vote uses the same log check, but changes no state. */
  #answerVote(request: RequestVote): void {
    const { id, term, votedFor, log } = this.#state
    const { from: to, preVote } = request
    const isFree = preVote
      ? request.term > term
      : votedFor === to || (votedFor === undefined && this.#leader === undefined)
    const granted = isFree && !this.#abstains && log.isUpToDate(request.lastIndex, request.lastTerm)
    if (granted && !preVote) {
      this.#state.vote(to)
      this.#electionElapsedTicks = 0
    }
    const answerTerm = granted ? request.term : term
    this.#state.send({ kind: 'requestVoteReply', from: id, to, term: answerTerm, preVote, granted })
    if (preVote && !granted && this.#isSecondOfTwo) this.campaign()
  }

  #countVote(reply: RequestVoteReply): void {
    const role = this.#role
    if (role.kind !== (reply.preVote ? 'preCandidate' : 'candidate')) return
    const { term, log } = this.#state
    if (reply.preVote && reply.granted && reply.term !== term + 1) return
    if (!isVoter(log.configuration, reply.from)) return
    const side = reply.granted ? role.granted : role.refused
    side.add(reply.from)
    if (side.size < quorumOf(log.configuration)) return
    if (!reply.granted) this.#follow(term, undefined)
    else if (role.kind === 'preCandidate') this.#campaign(false)
    else this.#leadIfElected(side)
  }

  /**
   * A candidate's own vote counts only once persisted. After a crash it could otherwise vote twice in a term (RAFT-1).
   */
  #leadIfElected(granted: ReadonlySet<PeerId>): void {
    if (!this.#state.isTermSaved || granted.size < quorumOf(this.#state.log.configuration)) return
    this.#lead(undefined)
  }

  /** Checks whether an election could be won, without raising any term (dissertation §9.6). */
  #preCampaign(): void {
    if (this.#isAlone) {
      this.#campaign(false)
      return
    }
    this.#leaveRole()
    this.#becomeCandidate('preCandidate')
    this.#requestVotes(true, false)
  }

  #campaign(transfer: boolean): void {
    const { id, term } = this.#state
    this.#leaveRole()
    this.#state.enterTerm(term + 1, id)
    this.#becomeCandidate('candidate')
    this.#requestVotes(false, transfer)
  }

  #becomeCandidate(kind: 'preCandidate' | 'candidate'): void {
    const granted = new Set(this.#isVoter ? [this.#state.id] : [])
    this.#role = { kind, granted, refused: new Set() }
    this.#restartElectionTimer()
  }

  #requestVotes(preVote: boolean, transfer: boolean): void {
    const { id, log } = this.#state
    const { lastIndex, lastTerm } = log
    const term = preVote ? this.#state.term + 1 : this.#state.term
    for (const to of log.configuration.voters) {
      if (to === id) continue
      this.#state.send({ kind: 'requestVote', from: id, to, term, preVote, lastIndex, lastTerm, transfer })
    }
  }

  #lead(first: NewEntry | undefined): void {
    this.#leader = this.#state.id
    this.#electionElapsedTicks = 0
    this.#role = { kind: 'leader', leadership: new Leadership(this.#state, first) }
  }

  #follow(term: number, leader: PeerId | undefined): Follower {
    this.#leaveRole()
    if (term > this.#state.term) this.#state.enterTerm(term, undefined)
    const follower = new Follower(this.#state)
    this.#role = { kind: 'follower', follower }
    this.#leader = leader
    this.#restartElectionTimer()
    return follower
  }

  /** Fails the current role's pending reads and forgets the leader. */
  #leaveRole(): void {
    if (this.#role.kind === 'leader') this.#role.leadership.end()
    else if (this.#role.kind === 'follower') this.#role.follower.end()
    this.#leader = undefined
    this.#isSecondOfTwo = false
  }

  /** Once its own removal is committed, a leader notifies its peers and steps down (dissertation §4.2.2). */
  #retireIfDone(): void {
    if (this.#role.kind !== 'leader' || !this.#role.leadership.isRetired) return
    this.#role.leadership.replication.notifyNow()
    this.#role.leadership.flush()
    this.#follow(this.#state.term, undefined)
  }

  #refuseRead(request: ReadIndex): void {
    const { id, term } = this.#state
    const { from: to, context } = request
    this.#state.send({ kind: 'readIndexReply', from: id, to, term, context, index: 0, granted: false })
  }

  /** Randomised, so that votes seldom split (Raft §5.2). */
  #restartElectionTimer(): void {
    const { limits, random } = this.#state
    this.#electionElapsedTicks = 0
    this.#electionTimeout = limits.electionTicks + random.below(limits.electionTicks)
  }
}

function isFromLeader(message: Message): boolean {
  return message.kind === 'appendEntries' || message.kind === 'heartbeat' || message.kind === 'installSnapshot'
}
