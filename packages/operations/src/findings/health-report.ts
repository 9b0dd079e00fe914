/** Counts findings, queue states and replicas for the metrics. A scrape never waits for another node. */

import { type Metadata, nodeGroupCount, replicasWanted, roleOf } from '@warren/model'
import { type FailureDomains, failureDomains } from '../cluster/failure-domains.ts'
import { eachQueue } from '../node/each-queue.ts'
import { MetadataCache } from '../node/metadata-cache.ts'
import type { Place } from '../node/node-control.ts'
import type { LeaderQueueState } from '../node/node-reports.ts'
import type { Members } from '../queues/queue-view.ts'
import { membersOf } from '../registry/run-action.ts'
import { checkExpirySources } from './expiry-sources.ts'
import { CLUSTER_FINDINGS, type Finding, type FindingType, findingOf, NODE_FINDINGS, type Severity } from './finding.ts'
import { linkParameterFindings, upstreamFindings } from './link-findings.ts'
import {
  busyFindings,
  certificateFindings,
  clockFindings,
  domainFindings,
  duplicateFindings,
  eachLedQueue,
  guaranteeFindings,
  memberFindings,
  serviceFindings,
  settingFindings,
  stallFindings,
} from './local-findings.ts'
import { type MutedTest, mutedTest } from './mutes.ts'
import { isDeviceQueue } from './queue-purpose.ts'
import { keptFindings, standbyFindings } from './standby-findings.ts'
import { availabilityOf, isAtRisk, policyFindings, replicasInSync, stateFindings } from './state-findings.ts'

/** Per type and severity. It bounds the series that name an object. */
const EXAMPLES_MAX = 100

export interface FindingCount {
  readonly type: FindingType
  readonly severity: Severity | 'muted'
  count: number
  readonly examples: Finding['object'][]
}

interface QueueCounts {
  readonly states: Record<ReturnType<typeof availabilityOf>, number>
  atRisk: number
  /** Of the replicated queues and streams. A queue's surplus during a move does not offset another's shortfall. */
  replicasInSync: number
  replicasWanted: number
}

export interface HealthReport {
  /** The same on every node that is connected to the others. */
  readonly clusterFindings: readonly FindingCount[]
  readonly queues: Readonly<QueueCounts>
  readonly domains: FailureDomains
  readonly nodeFindings: readonly FindingCount[]
  /** The age of the oldest message that waits for a consumer, in the queues that this node leads; 0 without one. */
  readonly oldestWaitMs: number
}

/** The part of the report that takes a visit of every queue. */
interface QueueSurvey extends Pick<HealthReport, 'queues' | 'domains'> {
  readonly tally: FindingTally
}

const surveys = new MetadataCache<QueueSurvey>()

export async function healthReport(place: Place): Promise<HealthReport> {
  const { app, node } = place
  const { metadata } = app
  void checkExpirySources(place) // An answer that comes too late counts in the next report.
  const isMuted = mutedTest(metadata)
  const survey = await surveys.get(metadata, () => surveyQueues(metadata, membersOf(place), isMuted))
  const { queues, domains } = survey

  const tally = survey.tally.copy()
  tally.add([...memberFindings(app), ...domainFindings(metadata, domains), ...serviceFindings(place)])
  tally.add([...standbyFindings(app), ...keptFindings(node.name, app.savedMessages.keptCount())])
  tally.add(guaranteeFindings(metadata))
  const snapshot = node.snapshot()
  tally.add(stallFindings(snapshot))
  tally.add(busyFindings(snapshot))
  tally.add(duplicateFindings([snapshot]))
  tally.add(snapshot.alarms.map(() => findingOf('alarm', { kind: 'node', name: node.name }, {})))
  tally.add([...certificateFindings(snapshot), ...clockFindings(snapshot), ...settingFindings(snapshot)])
  let oldestWaitMs = 0
  await eachLedQueue(app, (queue, findings) => {
    tally.add(findings)
    if (!hasBacklog(queue, findings, isMuted)) return
    oldestWaitMs = Math.max(oldestWaitMs, app.observedQueue(queue.record.uid)?.waits.oldestMs() ?? 0)
  })
  tally.addUnnamed('no_consumers', 'info', app.queueActivity().dormantSessionBacklogs)
  const [clusterFindings, nodeFindings] = [tally.of(CLUSTER_FINDINGS), tally.of(NODE_FINDINGS)]
  return { clusterFindings, queues, domains, nodeFindings, oldestWaitMs }
}

async function surveyQueues(metadata: Metadata, members: Members, isMuted: MutedTest): Promise<QueueSurvey> {
  const tally = new FindingTally(isMuted)
  tally.add(upstreamFindings(metadata))
  tally.add(linkParameterFindings(metadata))
  const counts = { states: { running: 0, minority: 0, down: 0 }, atRisk: 0, replicasInSync: 0, replicasWanted: 0 }
  await eachQueue(metadata, (record) => {
    counts.states[availabilityOf(record, members)] += 1
    tally.add(stateFindings(record, members))
    tally.add(policyFindings(record, metadata))
    if (record.settings.mirroring === undefined) return
    const wanted = replicasWanted(record, nodeGroupCount(members.values()))
    counts.replicasWanted += wanted
    counts.replicasInSync += Math.min(wanted, replicasInSync(record))
    if (isAtRisk(record, members)) counts.atRisk += 1
  })
  return { queues: counts, domains: await failureDomains(metadata), tally }
}

/** False for a queue that is meant to hold messages. Its age would grow forever, and hide every real backlog. */
function hasBacklog({ record, numbers }: LeaderQueueState, findings: readonly Finding[], isMuted: MutedTest): boolean {
  if (record.pausedAtMs !== undefined) return false
  if (numbers.messagesReady === 0 || roleOf(record.name).isInternal || isDeviceQueue(record)) return false
  return !findings.some((one) => one.type === 'no_consumers' && (one.severity === 'info' || isMuted(one)))
}

class FindingTally {
  readonly #isMuted: MutedTest
  readonly #counts = new Map<FindingType, FindingCount[]>()

  constructor(isMuted: MutedTest) {
    this.#isMuted = isMuted
  }

  copy(): FindingTally {
    const copy = new FindingTally(this.#isMuted)
    for (const [type, entries] of this.#counts) {
      copy.#counts.set(
        type,
        entries.map((entry) => ({ ...entry, examples: [...entry.examples] })),
      )
    }
    return copy
  }

  add(findings: readonly Finding[]): void {
    for (const finding of findings) {
      const { type, severity, object } = finding
      const entry = this.#entry(type, severity !== 'info' && this.#isMuted(finding) ? 'muted' : severity)
      entry.count += 1
      if (entry.examples.length < EXAMPLES_MAX) entry.examples.push(object)
    }
  }

  /** Counts findings without keeping examples. */
  addUnnamed(type: FindingType, severity: Severity, count: number): void {
    if (count > 0) this.#entry(type, severity).count += count
  }

  /** Each type has a count for its usual severity even if it is 0, so that averages over time are correct. */
  of(usual: Readonly<Partial<Record<FindingType, Severity>>>): readonly FindingCount[] {
    return (Object.entries(usual) as [FindingType, Severity][]).flatMap(([type, severity]) => {
      this.#entry(type, severity)
      return this.#counts.get(type) ?? []
    })
  }

  #entry(type: FindingType, severity: FindingCount['severity']): FindingCount {
    const entries = this.#counts.get(type) ?? []
    for (const entry of entries) if (entry.severity === severity) return entry
    const added = { type, severity, count: 0, examples: [] }
    this.#counts.set(type, [...entries, added])
    return added
  }
}
