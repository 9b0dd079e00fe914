/**
 * Handles requests to join, leave, rejoin and stop. The leader decides and commits one configuration change at a time;
 * other members forward the request to it. A change that Raft cannot accept yet is retried at each tick.
 *
 * SPLIT-2 A member that has served in another lineage is recorded as in SPLIT-1 before it may rejoin. This side may have
 * taken it for exited, or may not have missed it at all.
 */

import { type Lineage, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import {
  type Command,
  DEFAULT_SITE,
  FOUNDING_LINEAGE,
  type MemberRecord,
  mayMemberReturn,
  missingFeatureFlags,
  namedNodes,
  parseActor,
  possibleSplitRecord,
  wasReplaced,
} from '@warren/model'
import { changedTypeValue } from '../formats/disabled-flags.ts'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import type { ProposeDone, RequestDone } from '../interfaces/metadata-access.ts'
import {
  JOIN,
  type JoinAnswer,
  type JoinQuestion,
  LEAVE,
  type LeaveAnswer,
  type LeaveQuestion,
  MEMBERSHIP,
  type MembershipAnswer,
  STOPPING,
  type StoppingAnswer,
  type StoppingQuestion,
} from '../protocol/membership-messages.ts'
import { REJOIN, type RejoinAnswer, type RejoinQuestion } from '../protocol/partition-messages.ts'
import { answerPeers, encodeJson, type RequestType } from '../protocol/request-type.ts'
import {
  MemberReplacement,
  nameConflictAdvice,
  replacementAdvice,
  replacementRecord,
} from '../replicas/member-replacement.ts'
import { mayFollow } from './follow-lineage.ts'
import {
  checkJoin,
  checkLeave,
  checkNodeGroup,
  checkSite,
  hasQuorumWithout,
  lastCopyText,
  votersToDropBeforeStop,
} from './membership-rules.ts'

type Answer = (response: Result<Uint8Array, string>) => void
/** A job whose attempt returns 'again' is retried at the next tick. */
type Job = { readonly deadlineMs: number; readonly attempt: () => 'again' | 'done'; readonly expire: () => void }
/** A join under the name of a member. `isPending`: a step of the replacement has been proposed, and is not decided. */
type Replacing = { readonly question: JoinQuestion; readonly patienceEndsMs: number; isPending: boolean }

const JOB_TIMEOUT_MS = 8000 // Shorter than the requester's timeout.
/** A node that has just stopped may count as reachable for the default failure detection time and one more heartbeat. */
const STALE_REPORT_MS = 6500
const FORWARD_TIMEOUT_MS = 9000
const JOBS_MAX = 100
const YIELDING_TEXT = 'this side of a partition has lost and is rejoining the other: retry on another node'
const REPLACED_TEXT =
  'member replaced by a node of the same name: its unreplicated queues continue without their messages'
const REPLACED_HELP =
  'to recover those messages, move any new unreplicated queues off the node, and restart it with its former data directory'
const PARTITIONED_TEXT = 'membership is unknown until the partition has healed'

export class MembershipCoordinator {
  readonly #host: ClusterHost
  /** Whether a disc node without a majority continues in a new lineage. */
  readonly #startsLineages: () => boolean
  readonly #replacement: MemberReplacement
  #jobs: Job[] = []
  /** The incarnation in which each member last announced a planned stop. */
  readonly #leavers = new Map<NodeId, number>()

  constructor(host: ClusterHost, startsLineages: () => boolean) {
    this.#host = host
    this.#startsLineages = startsLineages
    this.#replacement = new MemberReplacement(host)
    this.#handleAtLeader(JOIN, (question, answer) => this.#join(question, answer))
    this.#handleAtLeader(LEAVE, (question, answer) => this.#leave(question, answer))
    this.#handleAtLeader(STOPPING, (question, answer) => this.#stopping(question, answer))
    this.#handleAtLeader(REJOIN, (question, answer) => this.#rejoin(question, answer))
    answerPeers(host.requests, MEMBERSHIP, ({ id }, answer) => this.#membership(id, answer))
  }

  isStopping(node: NodeId, incarnation: number): boolean {
    return this.#leavers.get(node) === incarnation
  }

  tick(nowMs: number): void {
    this.#replacement.tick()
    const jobs = this.#jobs
    if (jobs.length === 0) return
    this.#jobs = []
    for (const job of jobs) {
      if (nowMs >= job.deadlineMs) job.expire()
      else if (job.attempt() === 'again') this.#jobs.push(job)
    }
  }

  /** Registers a request that the leader decides and every other member forwards unchanged. */
  #handleAtLeader<Question, Reply>(
    type: RequestType<Question, Reply>,
    decide: (question: Question, answer: Answer) => void,
  ): void {
    const { node, requests, self } = this.#host
    requests.handle(type.name, (_from, payload, answer) => {
      const leader = node.leader as NodeId | undefined
      if (leader === undefined) return unavailable(answer, 'the cluster has no leader at the moment')
      if (leader === self.id) {
        const question = type.question.decode(payload)
        return question.ok ? decide(question.value, answer) : answer(question)
      }
      const relay: RequestDone = (response) => {
        if (response.ok) answer(response)
        else unavailable(answer, response.error.text)
      }
      return requests.request(leader, type.name, payload, relay, FORWARD_TIMEOUT_MS)
    })
  }

  #join(question: JoinQuestion, answer: Answer): void {
    const { id, name, role, host, clusterPort, featureFlags, joined, site = DEFAULT_SITE, firstNode } = question
    const replacing = { question, patienceEndsMs: this.#host.clock.nowMs() + STALE_REPORT_MS, isPending: false }
    this.#enqueue(answer, () => {
      const { self, metadata } = this.#host
      if (this.#host.isYielding()) return unavailable(answer, YIELDING_TEXT)
      const refusal = checkJoin(metadata.allMembers(), question, self.name)
      // WIPED-5. An entry script's `join_cluster` must not wipe the disk of a replaced member, which returns at its start.
      if (refusal === 'member' || (id !== question.formerId && wasReplaced(metadata, question.formerId)))
        return this.#reply<JoinAnswer>(answer, { kind: 'alreadyMember', ...this.#joinDetails(id) })
      // A node from the other side of a partition has not lost its data, so it replaces no member.
      if (refusal?.kind === 'inconsistentCluster' && joined !== undefined) {
        const advice = metadata.includes(joined) ? {} : { advice: nameConflictAdvice(name) }
        return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal: { ...refusal, ...advice } })
      }
      if (joined !== undefined && metadata.includes(joined)) {
        const forgotten = { kind: 'inconsistentCluster', thinks: name, clusteredWith: self.name } as const
        return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal: forgotten })
      }
      const missing = missingFeatureFlags(metadata.featureFlags, featureFlags)
      if (missing.length > 0) {
        return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal: { kind: 'featureFlagsMissing', missing } })
      }
      const groupRefusal = checkNodeGroup(metadata, question)
      // After a partition, each node of a group asks by itself, and the first node may come later.
      if (groupRefusal !== undefined && joined !== undefined) return 'again'
      if (groupRefusal !== undefined) return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal: groupRefusal })
      const namesake = [...metadata.allMembers()].find((member) => member.name === name)
      if (namesake !== undefined) return this.#removeNamesake(namesake, replacing, answer)

      const named = { ...(site !== DEFAULT_SITE && { site }), ...(firstNode !== undefined && { firstNode }) }
      const command = { kind: 'addMember', id, name, role, host, clusterPort, featureFlags, ...named } as const
      const siteRefusal = checkSite(metadata, command)
      if (siteRefusal !== undefined) return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal: siteRefusal })

      const proposed: ProposeDone = (outcome) => {
        if (!outcome.ok) {
          unavailable(answer, outcome.error.kind)
          return
        }
        this.#host.log.info('node joined the cluster', { node: name, id, role, ...named })
        this.#reply<JoinAnswer>(answer, { kind: 'joined', ...this.#joinDetails(id) })
      }
      const initiator = { actor: parseActor(question.actor) }
      const isAppended = this.#host.proposeConfiguration({ kind: 'addLearner', peer: id }, command, proposed, initiator)
      return isAppended ? 'done' : 'again'
    })
  }

  /** Takes the next step of a replacement (WIPED-1). The join continues once the member has been removed. */
  #removeNamesake(member: MemberRecord, replacing: Replacing, answer: Answer): 'again' | 'done' {
    const { self, node, metadata, clock, log, canReach } = this.#host
    const { id, name } = member
    const { question } = replacing
    const refuse = (advice: string): 'done' => {
      const refusal = { kind: 'inconsistentCluster', thinks: self.name, clusteredWith: name, advice } as const
      return this.#reply<JoinAnswer>(answer, { kind: 'refused', refusal })
    }
    if (replacing.isPending || this.#host.isReplaying()) return 'again'

    if (member.running || canReach(id) || this.#isSeenRunning(id)) {
      if (clock.nowMs() < replacing.patienceEndsMs) return 'again'
      const reason = `A member named ${name} still counts as running. If that is another node, give this one another name.`
      const isOtherNode = (id === self.id || canReach(id)) && member.clusterPort !== question.clusterPort
      return isOtherNode ? refuse(reason) : unavailable(answer, reason)
    }
    const stays = this.#host.staysWithout(id)
    if (!hasQuorumWithout(node.configuration, id, stays)) return 'again'
    const obstacle = this.#replacement.obstacle(member, question)
    if (obstacle?.kind === 'scanning') return 'again'
    if (obstacle?.kind === 'refuse') return refuse(replacementAdvice(name, obstacle))
    if (obstacle?.kind === 'wait') return unavailable(answer, replacementAdvice(name, obstacle))

    if (!this.#recordReplacement(name, replacing)) return 'again'
    const emptiedQueues = metadata.leaderCount(id) // WIPED-2: every other queue has another leader.
    replacing.isPending = this.#host.proposeConfiguration(
      { kind: 'remove', peer: id },
      { kind: 'removeMember', id, isReplaced: true },
      (outcome) => {
        replacing.isPending = false
        if (outcome.ok) log.warn(REPLACED_TEXT, { node: name, id, emptiedQueues, help: REPLACED_HELP })
      },
      { actor: parseActor(question.actor) },
    )
    return 'again'
  }

  /** WIPED-4. Returns true once the record exists, from which any later leader restores the member's replicas. */
  #recordReplacement(name: NodeName, step: { isPending: boolean }, value = 'true'): boolean {
    const record = replacementRecord(name)
    if (this.#host.metadata.parameter(record) !== undefined) return true
    if (step.isPending) return false
    step.isPending = true
    this.#host.propose({ kind: 'setParameter', ...record, value }, () => {
      step.isPending = false
    })
    return false
  }

  /** The first node of a node group is removed after the others, so that an interrupted removal can be repeated. */
  #leave(question: LeaveQuestion, answer: Answer): void {
    const { id, isForget, willRejoin } = question
    const patienceEndsMs = this.#host.clock.nowMs() + STALE_REPORT_MS
    const recording = { isPending: false }
    this.#enqueue(answer, () => {
      const { node, metadata, log, clock } = this.#host
      const leavers = namedNodes(metadata, id)
      const refusal = checkLeave(metadata.allMembers(), id, isForget)
      if (refusal !== undefined) return this.#reply<LeaveAnswer>(answer, { kind: 'refused', refusal })
      const text = isForget ? undefined : lastCopyText(metadata, id)
      if (text !== undefined) return this.#reply<LeaveAnswer>(answer, { kind: 'unavailable', text, hasLastCopy: true })
      const isRunning = (leaver: NodeId): boolean => metadata.member(leaver)?.running || this.#isSeenRunning(leaver)
      const [running] = isForget ? leavers.filter(isRunning).map((leaver) => metadata.member(leaver)?.name) : []
      if (running !== undefined && clock.nowMs() < patienceEndsMs) return 'again'
      if (running !== undefined)
        return this.#reply<LeaveAnswer>(answer, { kind: 'refused', refusal: { kind: 'running', node: running } })
      // The node to remove is stopped, for a reset too. Without a running majority, the quorum depends on a voter that
      // is still starting, so the removal waits for that voter and must not make it a learner.
      const stays = this.#host.staysWithout(id)
      const votes = (voter: NodeId): boolean => stays(voter) || this.#host.awaitsFlags(voter)
      if (!hasQuorumWithout(node.configuration, id, votes)) return 'again'
      const member = metadata.member(id)
      const value = changedTypeValue(metadata)
      if (willRejoin === true && member !== undefined && !this.#recordReplacement(member.name, recording, value))
        return 'again'
      const [next = id] = leavers
      const isAppended = this.#host.proposeConfiguration(
        { kind: 'remove', peer: next },
        { kind: 'removeMember', id: next },
        (outcome) => {
          if (!outcome.ok) {
            unavailable(answer, outcome.error.kind)
            return
          }
          log.info('node left the cluster', { id: next, forgotten: isForget, leader: node.id })
          if (next === id) this.#reply<LeaveAnswer>(answer, { kind: 'left' })
          else this.#leave(question, answer)
        },
        { actor: parseActor(question.actor) },
      )
      return isAppended ? 'done' : 'again'
    })
  }

  /**
   * A member that was declared down can run on another side of a partition, or where only other members reach it. A node
   * of a separate cluster does not count, because removing it completes the separation.
   */
  #isSeenRunning(id: NodeId): boolean {
    const { metadata, vitals, canReach, isSeparate, reachableFrom } = this.#host
    const seen = vitals(id)
    // A standby member is never recorded as running, so only its heartbeats show that its application runs.
    if (seen !== undefined && this.#host.isStandby(id) && canReach(id)) return true
    if (seen !== undefined) return !canReach(id) && seen.isRunning && !isSeparate(seen.lineage)
    return metadata.members().some((member) => canReach(member.id) && reachableFrom(member.id).includes(id))
  }

  /** The stopping node waits for the response, so that its vote still counts for the changes of the voters. */
  #stopping({ id: leaver, incarnation }: StoppingQuestion, answer: Answer): void {
    this.#leavers.set(leaver, incarnation)
    this.#enqueue(answer, () => {
      const { node } = this.#host
      if (node.commitIndex < node.configurationIndex) return 'again'
      const [next] = votersToDropBeforeStop(node.configuration, leaver, this.#host.staysWithout(leaver))
      if (next === undefined) return this.#reply<StoppingAnswer>(answer, { kind: 'done' })
      if (this.#host.changeVoters({ kind: 'makeLearner', peer: next })) {
        this.#host.log.info('voter made a learner for a planned stop', { voter: next, stopping: leaver })
      }
      return 'again'
    })
  }

  /** Readmits a member from another lineage. It may discard its log and its votes, so it must become a learner first. */
  #rejoin(question: RejoinQuestion, answer: Answer): void {
    const { id, lineage, position } = question
    let recording: 'notBegun' | 'pending' | 'ended' = 'notBegun'
    this.#enqueue(answer, () => {
      const { node, metadata, log } = this.#host
      if (this.#host.isYielding()) return unavailable(answer, YIELDING_TEXT)
      if (node.commitIndex < node.configurationIndex || metadata.lineage !== this.#host.lineage) return 'again'
      // SLICED-3. LINEAGE-2 depends on the promotions of all queues, but a node that stays running does not (LINEAGE-3).
      if (metadata.unfinished?.command.kind === 'startLineage' && metadata.member(id)?.running !== true) return 'again'
      const kind = this.#kindOf(id)
      if (kind === 'unknown') return unavailable(answer, PARTITIONED_TEXT)
      if (wasReplaced(metadata, id) && !question.isRunning)
        return unavailable(answer, 'a replaced member must join first')
      const lineages = metadata.lineages.map(({ lineage, since }) => ({ lineage, since }))
      const history = { lineages, promotions: this.#host.promotions.reported.promotions }
      if (kind === 'stranger') return this.#reply<RejoinAnswer>(answer, { kind, ...history })
      const record = recording === 'notBegun' ? this.#missingSplitRecord(question) : undefined
      if (record !== undefined) {
        recording = 'pending'
        // A refusal, as by a full disk, must not prevent the merge.
        this.#host.propose(record, () => {
          recording = 'ended'
        })
      }
      if (recording === 'pending') return 'again'
      const keepsLog = position !== undefined && mayFollow(metadata, id, lineage, position)
      if (!keepsLog && this.#endAbsences(question)) return 'again'
      if (!node.configuration.voters.includes(id)) {
        return this.#reply<RejoinAnswer>(answer, { kind: 'come', ...this.#whereTo(), ...history, keepsLog })
      }
      if (this.#host.changeVoters({ kind: 'makeLearner', peer: id })) log.info('rejoining voter made a learner', { id })
      return 'again'
    })
  }

  /**
   * Proposes nodeDown for the absent members of the requester's side, and returns true if there are any. They are about to
   * restart, and their transient queues must not occupy names that the merge of their definitions needs.
   */
  #endAbsences({ id: requester, lineage }: RejoinQuestion): boolean {
    const { metadata, vitals } = this.#host
    const isOfSide = (id: NodeId): boolean => id === requester || vitals(id)?.lineage === lineage
    const absent = metadata.members().filter((member) => mayMemberReturn(member) && isOfSide(member.id))
    for (const { id, incarnation, returns } of absent)
      this.#host.propose({ kind: 'nodeDown', node: id, incarnation, returns }, () => {})
    return absent.length > 0
  }

  /** SPLIT-2. A member that starts in an earlier lineage of this history has only been down. */
  #missingSplitRecord({ id, lineage, isRunning }: RejoinQuestion): Command | undefined {
    const { metadata } = this.#host
    const member = metadata.member(id)
    const isEarlier = lineage === FOUNDING_LINEAGE || metadata.lineages.some((one) => one.lineage === lineage)
    if (member?.isStandby === true) return undefined // A standby member leads no queue, and serves no client.
    if (member === undefined || (isEarlier && !isRunning) || !this.#startsLineages()) return undefined
    const record = possibleSplitRecord(member)
    return metadata.parameter(record)?.value === record.value ? undefined : record
  }

  #membership(id: NodeId, answer: (reply: Result<MembershipAnswer, string>) => void): void {
    this.#host.barrier((error) => {
      const kind = error === undefined ? this.#kindOf(id) : 'unknown'
      const { lineage, promotions, metadata } = this.#host
      const history = promotions.own > 0 && { lineage, promotions: promotions.own }
      const mayReturn = kind === 'stranger' && wasReplaced(metadata, id)
      answer(ok({ kind, members: this.#members(), ...history, ...(mayReturn && { wasReplaced: true }) }))
    })
  }

  /** Requires a current replica: an outdated one may list a removed member or miss a new one. */
  #kindOf(id: NodeId): MembershipAnswer['kind'] {
    if (this.#host.metadata.member(id) !== undefined) return 'member'
    return this.#host.isPartitioned() ? 'unknown' : 'stranger'
  }

  #whereTo(): { readonly members: readonly Peer[]; readonly lineage: Lineage } {
    return { members: this.#members(), lineage: this.#host.lineage }
  }

  #joinDetails(id: NodeId): Omit<Extract<JoinAnswer, { readonly lineage: Lineage }>, 'kind'> {
    return { ...this.#whereTo(), isStandby: this.#host.isStandby(id) }
  }

  #members(): readonly Peer[] {
    return Array.from(this.#host.metadata.allMembers(), ({ id, name, host, clusterPort }) => ({
      id,
      name,
      host,
      clusterPort,
    }))
  }

  #enqueue(answer: Answer, attempt: () => 'again' | 'done'): void {
    if (this.#jobs.length >= JOBS_MAX) {
      unavailable(answer, 'too many membership changes are waiting')
      return
    }
    const { clock, node, self } = this.#host
    const attemptAsLeader = () => {
      if (node.leader === self.id) return attempt()
      return unavailable(answer, 'the leader changed')
    }
    if (attemptAsLeader() === 'done') return
    this.#jobs.push({
      deadlineMs: clock.nowMs() + JOB_TIMEOUT_MS,
      attempt: attemptAsLeader,
      expire: () => unavailable(answer, 'the change could not be committed in time'),
    })
  }

  #reply<Reply extends object>(answer: Answer, reply: Reply): 'done' {
    answer(ok(encodeJson(reply)))
    return 'done'
  }
}

function unavailable(answer: Answer, text: string): 'done' {
  answer(ok(encodeJson({ kind: 'unavailable', text })))
  return 'done'
}
