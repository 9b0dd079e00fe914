// `npm run soak -- compare-commands`: runs the lines of test/conformance/commands/testdata/walk.txt on three RabbitMQ
// nodes (3.10 or 4.2; see COMPARED_RABBITMQ in packages/testkit/src/rabbitmq/rabbitmq-node.ts) and on three Warren
// nodes, and prints the differences that a script would notice. Exits with 1 if a difference is not listed in
// test/conformance/commands/deviations.ts.
//
//   npm run soak -- compare-commands             runs both brokers
//   npm run soak -- compare-commands --record    also saves RabbitMQ's answers as the recording of its release
//   npm run soak -- compare-commands --recorded  compares with the recordings of both releases instead of running RabbitMQ

import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import type { StartedTarget } from '../conformance/commands/command-target.ts'
import { unmeantDifferences } from '../conformance/commands/deviations.ts'
import { commandDifferences } from '../conformance/commands/differences.ts'
import { type WalkedLine, walk } from '../conformance/commands/play.ts'
import { rabbitmqTarget } from '../conformance/commands/rabbitmq-target.ts'
import { linesFor, RELEASES, readWalk, releaseOf, writeWalk } from '../conformance/commands/recorded.ts'
import { warrenTarget } from '../conformance/commands/warren-target.ts'

const isRecorded = process.argv.includes('--recorded')
if (!isRecorded && !rabbitmqInstalled()) {
  console.error(
    'RabbitMQ is not installed here (Debian: rabbitmq-server); --recorded compares with what it answered before',
  )
  process.exit(2)
}
let close = async (): Promise<void> => {}
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => void close().finally(() => process.exit(130)))
}

const references = isRecorded ? RELEASES.map(readWalk) : [await walkThrough(rabbitmqTarget)]
if (process.argv.includes('--record')) {
  for (const lines of references) writeWalk(releaseOf(lines), linesFor(releaseOf(lines), lines))
}
const ours = await walkThrough(warrenTarget)
const found = references.flatMap((theirs) => commandDifferences(theirs, ours))
const unexplained = unmeantDifferences(found)
for (const { release, line, at, rabbitmq, warren } of unexplained) {
  console.log(`\n${line}: ${at} (${release})\n  RabbitMQ ${indented(rabbitmq)}\n  Warren   ${indented(warren)}`)
}
console.log(`\n${ours.length} command lines, ${found.length} differences, ${unexplained.length} of them unintended`)
process.exit(unexplained.length === 0 ? 0 : 1)

async function walkThrough(start: () => Promise<StartedTarget>): Promise<readonly WalkedLine[]> {
  const started = await start()
  close = started.close
  try {
    return await walk(started.target)
  } finally {
    await close()
  }
}

function indented(text: string): string {
  return text.replaceAll('\n', '\n           ')
}
