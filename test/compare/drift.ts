// `npm run soak -- compare-drift`: runs the lines of test/conformance/drift/testdata/calls.txt on two RabbitMQ nodes
// (see COMPARED_RABBITMQ in packages/testkit/src/rabbitmq/rabbitmq-node.ts) and on two Warren nodes. Exits with 1 if a
// status or an exit code differs from RabbitMQ 4.2 and is not listed in test/conformance/drift/deviations.ts.
//
//   npm run soak -- compare-drift             runs both brokers; RabbitMQ must be 4.2
//   npm run soak -- compare-drift --record    only saves the outcomes of RabbitMQ 3.10 or 4.2
//   npm run soak -- compare-drift --recorded  compares with the recording instead of running RabbitMQ
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import type { CommandTarget, StartedTarget } from '../conformance/commands/command-target.ts'
import { rabbitmqTarget } from '../conformance/commands/rabbitmq-target.ts'
import { warrenTarget } from '../conformance/commands/warren-target.ts'
import { differencesOf, isIntended } from '../conformance/drift/deviations.ts'
import { NODES, type Outcome, playCalls } from '../conformance/drift/play.ts'
import { readOutcomes, writeOutcomes } from '../conformance/drift/recorded.ts'
import { releaseOf } from '../conformance/http/recorded.ts'

const PLUGINS = ['shovel_management', 'federation_management', 'stream', 'stream_management']

const isRecorded = process.argv.includes('--recorded')
if (!isRecorded && !rabbitmqInstalled()) {
  console.error('RabbitMQ is not installed; --recorded compares with its recorded outcomes')
  process.exit(2)
}
let close = async (): Promise<void> => {}
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => void close().finally(() => process.exit(130)))
}

const theirs = isRecorded ? readOutcomes('4.2') : await askRabbitmq(process.argv.includes('--record'))
if (theirs === undefined) process.exit(0)
const ours = await using(await warrenTarget(NODES), playCalls)
const found = differencesOf(ours, theirs)
const unintended = found.filter((difference) => !isIntended(difference))
for (const { warren, newer } of unintended) {
  console.log(`\n${warren.call}\n  RabbitMQ ${newer.code} ${newer.text}\n  Warren   ${warren.code} ${warren.text}`)
}
console.log(`\n${ours.length} calls, ${found.length} differences, ${unintended.length} of them unintended`)
process.exit(unintended.length === 0 ? 0 : 1)

/** Returns undefined after it has recorded the outcomes. */
async function askRabbitmq(records: boolean): Promise<readonly Outcome[] | undefined> {
  const plugins = PLUGINS.map((name) => `rabbitmq_${name}`)
  return using(await rabbitmqTarget(NODES, plugins), async (target) => {
    const release = releaseOf((await target.run('rabbitmqctl', ['version'], '')).stdout.trim())
    if (!records && release !== '4.2') throw new Error(`RabbitMQ ${release} can only be recorded`)
    const outcomes = await playCalls(target)
    if (!records) return outcomes
    writeOutcomes(release, outcomes)
    return undefined
  })
}

function using<Value>(started: StartedTarget, run: (target: CommandTarget) => Promise<Value>): Promise<Value> {
  close = started.close
  return run(started.target).finally(close)
}
