/** What the broker has found, in words: what is so, and what would help. */
import type { Finding, Table } from '../../state/shapes.ts'
import { counted, countText, isKnown, rateText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'

export interface FindingText {
  /** A sentence without its subject, which stands before it where it is not clear. */
  readonly title: string
  readonly advice: string
}

const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const names = (value: unknown): string => list(value).map(String).join(', ')
const number = (value: unknown): number => (isKnown(value) ? value : 0)

const ROUND_TRIP = ' At prefetch 1 each message waits for a round trip: a higher one saves that time.'

const TEXTS: Readonly<Record<string, (facts: Table) => FindingText>> = {
  not_served: ({ state, leader, durable, in_step, needed, missing }) =>
    state === 'minority'
      ? {
          title: `only ${countText(in_step)} of ${countText(needed)} replicas are in step, so nothing is confirmed`,
          advice: `Missing: ${names(missing)}. Start them again; publishers keep what was refused.`,
        }
      : {
          title: `it is down, for ${String(leader)} does not run`,
          advice:
            durable === true
              ? 'Its persistent messages come back with that node. What only that node has is lost if it never does.'
              : 'It is transient: its messages are lost.',
        },
  no_consumers: ({ messages_ready: ready, last_consumer: last }) => ({
    title: `nobody consumes, and ${waiting(ready)}`,
    advice: isTable(last)
      ? `The last consumer was ${String(last['user'])}, on ${String(last['channel'])}.`
      : 'No consumer has been there lately. Is the application running, and does it name this queue?',
  }),
  stuck: ({ messages_unacknowledged: held, holders }) => ({
    title: `consumers hold ${counted(number(held), 'message')} and acknowledge none`,
    advice: `${holderText(holders)}If the client hangs, close its connection: the messages come back.`,
  }),
  dead_letters_blocked: ({ messages, exchange }) => ({
    title: `dead-lettering is blocked for ${counted(number(messages), 'message')}`,
    advice:
      typeof exchange === 'string'
        ? `A queue behind the dead-letter exchange '${exchange}' is full or unavailable. Drain it, raise its length limit, or start its node.`
        : 'The queue that keeps dropped messages is unavailable. Check that a majority of the nodes is running.',
  }),
  in_circles: ({ delivered_per_second: all, redelivered_per_second: again }) => ({
    title: `messages go in circles: ${rateText(again)} of ${rateText(all)} have been out before`,
    advice:
      'A consumer rejects them, or dies of them. Look at the first message; a delivery limit sets such ones aside.',
  }),
  one_works: ({ waiting: others, messages_ready: ready }) => ({
    title: `one consumer works, ${countText(others)} wait, and ${waiting(ready)}`,
    advice:
      'It has a single active consumer, or an exclusive one: that keeps the order, and more of them do not help. If order matters only by a key, “Spread” lets them all work.',
  }),
  burst: ({ published_per_second: now, usual_per_second: usual }) => ({
    title: `more comes than usual: ${rateText(now)} instead of ${rateText(usual)}`,
    advice: 'Consumers will catch up when it is over, if there is room until then.',
  }),
  too_slow: ({
    published_per_second: come,
    acknowledged_per_second: go,
    consumers,
    consumers_needed: needed,
    ms_per_message: each,
    one_at_a_time: isOneAtATime,
  }) => ({
    title: `consumers are too slow: ${rateText(come)} come, ${rateText(go)} are done`,
    advice:
      (isKnown(needed)
        ? `A message takes ${durationText(each)}. ${countText(needed)} such consumers would keep up; there ${consumers === 1 ? 'is' : 'are'} ${countText(consumers)}.`
        : 'Add consumers, or let each take more at a time.') + (isOneAtATime === true ? ROUND_TRIP : ''),
  }),
  lacks_replicas: ({ mirrors_in_step: has, mirrors_wanted: wanted, missing }) => ({
    title: `${countText(has)} of ${counted(number(wanted), 'mirror')} ${number(wanted) === 1 ? 'is' : 'are'} in step`,
    advice:
      list(missing).length > 0 ? `Missing: ${names(missing)}.` : 'Late mirrors can be filled at once: Synchronise.',
  }),
  damaged: ({ messages, nodes }) => ({
    title: `${counted(number(messages), 'message')} could not be read from the disk of ${names(nodes)} any more`,
    advice:
      'They are lost, and it goes on without them. Look at that disk; the page of the queue lists them, and lets them go.',
  }),
  steady: ({ messages, growth_per_second: growth, empty_in_seconds: empty, full_in_seconds: full }) => ({
    title: isKnown(empty)
      ? `at this pace it is empty in ${durationText(empty * 1000)}`
      : isKnown(full)
        ? `at this pace it is full in ${durationText(full * 1000)}`
        : messages === 0
          ? 'all is well: it is empty'
          : number(growth) > 0
            ? `it grows by ${rateText(growth)}`
            : 'all is well: as much goes as comes',
    advice: '',
  }),
  alarm: ({ resource }) => ({
    title:
      resource === 'disk'
        ? 'publishers are blocked: too little free disk space'
        : `publishers are blocked: over the limit of ${String(resource)}`,
    advice: 'They wait, and go on by themselves when there is room. Consume what lies there, or give the node more.',
  }),
  partition: ({ cannot_reach: others }) => ({
    title: `it does not reach ${names(others)}`,
    advice: 'Is the network between them whole, and do both processes run?',
  }),
  node_down: ({ maintenance }) => ({
    title: maintenance === true ? 'it is stopped for maintenance' : 'it is down',
    advice: 'Queues that only it has are served again when it is back.',
  }),
  no_majority: ({ way_out: wayOut }) => ({
    title: 'no majority of the disc nodes runs: nothing can be declared or changed',
    advice: String(wayOut ?? 'Start the nodes that are missing.'),
  }),
}

export function findingText({ code, facts }: Finding): FindingText {
  const text = Object.hasOwn(TEXTS, code) ? TEXTS[code] : undefined
  // A newer node may find what this page has no words for.
  return text?.(facts) ?? { title: code.replaceAll('_', ' '), advice: JSON.stringify(facts) }
}

function waiting(count: unknown): string {
  return `${counted(number(count), 'message')} ${count === 1 ? 'waits' : 'wait'}`
}

function holderText(holders: unknown): string {
  const [first] = list(holders)
  if (!isTable(first)) return ''
  return `${String(first['consumer_tag'])} of ${String(first['user'])} holds ${countText(first['messages'])}, since ${durationText(first['held_ms'])}. `
}

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
