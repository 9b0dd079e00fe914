/** The findings about a standby site, and about the messages that were kept after a promotion. */

import type { AppControl } from '../node/node-control.ts'
import { isPrimarySiteUnreachable, LAG_SECONDS_MAX, standbyFacts } from '../standby/standby-status.ts'
import { type Finding, findingOf } from './finding.ts'

/** A phase of a switchover usually takes seconds. Only copying or verifying a large backlog can take this long. */
const SWITCHOVER_STUCK_MS = 300_000

/** Asks no other node. */
export function standbyFindings(app: AppControl): readonly Finding[] {
  const site = app.metadata.standbySite
  if (site === undefined) return []

  const facts = standbyFacts(app)
  const { lag_seconds, lag_bytes, confirmed_before, queues_behind, obstacle, switchover } = facts
  const object = { kind: 'cluster', name: site } as const
  const found: Finding[] = []
  if (lag_seconds === null) {
    found.push(findingOf('standby_incomplete', object, { queues_behind, lag_bytes, obstacle }))
  } else if (lag_seconds > LAG_SECONDS_MAX || isPrimarySiteUnreachable(facts)) {
    // No other finding tells the operator of a standby node that the primary site may be lost.
    found.push(findingOf('standby_lagging', object, { lag_seconds, lag_bytes, obstacle }, confirmed_before))
  }

  const isStuck = switchover !== null && Date.now() - app.sitesChangedAtMs > SWITCHOVER_STUCK_MS
  if (isStuck) found.push(findingOf('switchover_stuck', object, { phase: switchover, obstacle }, app.sitesChangedAtMs))
  return found
}

export function keptFindings(node: string, messages: number): readonly Finding[] {
  return messages === 0 ? [] : [findingOf('kept_messages', { kind: 'node', name: node }, { messages })]
}

/** Asks the nodes of both sites, because the messages are usually on standby nodes. */
export async function keptFindingsOfCluster(app: AppControl): Promise<readonly Finding[]> {
  if (app.metadata.sites.promotions === 0) return []
  const list = await app.savedMessages.list()
  const kept = list.entries.filter(({ state }) => state === 'kept')
  return [...Map.groupBy(kept, ({ node }) => node)].flatMap(([node, entries]) => {
    const messages = entries.reduce((sum, entry) => sum + entry.messages, 0)
    return keptFindings(node, messages)
  })
}
