// The intended differences from the last release, and their tie to the changelog.
import { type Change, changes, type IntendedDifference, intended } from './intended-difference.ts'
import type { Fact } from './outcome.ts'
import type { Queue } from './script.ts'

/** Empty after a release. */
export const INTENDED: readonly IntendedDifference[] = [
  intended(
    'were dropped while the node of their durable queue or stream was stopped or had crashed',
    changes(
      'arrival',
      ['missing', 'arrived'],
      ({ batch }, { fault }) => batch.publisher.mode === 'unconfirmed' && fault !== undefined,
    ),
    changes('wait', ['missing', 'complete'], (_fact, { fault }) => fault !== undefined),
  ),
  intended('Declaring a non-durable queue of an unreachable node now waits', concernsReplacedQueue),
]

/** The release has replaced a queue that the checkout keeps, and the fact is about that queue or its clients. */
function concernsReplacedQueue({ script, fact, before }: Change): boolean {
  const replaced = [...before.values()].flatMap((each) => (each.kind === 'replaced' ? each.name : []))
  return script.queues.some((queue) => replaced.includes(queue.name) && !queue.isAutoDelete && isAbout(fact, queue))
}

function isAbout(fact: Fact, { name, keys }: Queue): boolean {
  if ('destination' in fact) return fact.destination.queue?.name === name
  if ('queue' in fact) return fact.queue.name === name
  if ('batch' in fact) return keys.includes(fact.batch.publisher.key)
  return 'client' in fact && 'queue' in fact.client && fact.client.queue?.name === name
}

export const VERSION_NOTES = new URL('../../packages/docs/changelog.md', import.meta.url)

/** Returns a line for each difference whose quotation is not in the newest section of `page`. */
export function missingNotes(page: string, differences = INTENDED): string[] {
  const [, newest = ''] = page.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').split(/^## /m)
  return differences.filter(({ note }) => !newest.includes(note)).map(({ note }) => `the changelog lacks: ${note}`)
}
