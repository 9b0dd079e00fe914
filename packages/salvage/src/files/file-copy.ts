/** Describes a file of salvaged messages as a copy (copies/saved-copy.ts). Pure. */
import { EPOCH_INDEXES } from '@warren/kernel'
import { rangeOf } from '@warren/model'
import { countOf, type Runs, runsWithout, unionOf } from '../copies/runs.ts'
import type { Contents, LocalCopy } from '../copies/saved-copy.ts'
import type { SalvageFileFacts } from './salvage-file-facts.ts'
import type { SalvageEntry } from './salvage-store.ts'

type FileCopy = Omit<LocalCopy, 'mayHaveMore' | 'published' | 'isDamaged' | 'state' | 'reason'>

export function copyOf({ title, facts }: SalvageEntry): FileCopy {
  const { vhost, queue, uid, lineage, leader, lost, offset } = facts
  const messages = unpublishedCount(facts)
  const unreadBytes = Math.max(0, (facts.bytes ?? 0) - offset)
  return {
    id: title,
    kind: 'queue',
    vhost,
    queue,
    uid,
    lineage,
    lost: {
      leader,
      epoch: lost?.epoch ?? (1 as NonNullable<typeof lost>['epoch']),
      epochs: lost?.epochs ?? [],
      extraRanges: lost?.extraRanges,
    },
    contents: contentsOf(facts, facts.runs ?? []),
    stored: contentsOf(facts, facts.held ?? []),
    enqueuedParts: facts.enqueuedParts,
    messages,
    bytes: messages === 0 ? 0 : Math.round(unreadBytes * (messages / facts.messages)),
    isStarted: offset > 0,
  }
}

/** The messages that republishing has neither passed nor will skip. */
export function unpublishedCount({ runs, held = [], messages, offset }: SalvageFileFacts): number {
  if (runs === undefined) return offset === 0 ? messages - countOf(held) : messages

  let passed = countOf(runs) - messages
  const unread: (readonly [number, number])[] = []
  for (const [first, count] of runs) {
    const taken = Math.min(passed, count)
    passed -= taken
    if (taken < count) unread.push([first + taken, count - taken])
  }
  return countOf(runsWithout(unread, held))
}

/** The facts with every message outside `share` marked to be skipped. */
export function limitedTo(facts: SalvageFileFacts, share: Contents): SalvageFileFacts {
  if (facts.runs === undefined) return facts
  const own = Object.values(share).reduce(unionOf, [])
  return { ...facts, held: runsWithout(facts.runs, own) }
}

/** A run that spans two index ranges is split, so that every copy lists a message under the same range. */
function contentsOf({ commit }: SalvageFileFacts, runs: Runs): Contents {
  if (commit !== undefined) return { [`commit ${commit}`]: runs }
  const contents: Record<string, (readonly [number, number])[]> = {}
  for (const [first, count] of runs) {
    for (let range = rangeOf(first); range * EPOCH_INDEXES < first + count; range += 1) {
      const start = Math.max(first, range * EPOCH_INDEXES)
      const end = Math.min(first + count, (range + 1) * EPOCH_INDEXES)
      const inRange = contents[range] ?? []
      inRange.push([start, end - start])
      contents[range] = inRange
    }
  }
  return contents
}
