// `npm run soak -- interop`: tests shovels, federation and migration between Warren and a real RabbitMQ, and prints
// each result.
//   npm run soak -- interop [--only links|trouble|move|streams|clients|protocols]
import { inspect } from 'node:util'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { readFlags } from '../../command-line.ts'
import { clientTrials } from './client-trials.ts'
import { linkTrials } from './link-trials.ts'
import { moveTrials } from './move-trials.ts'
import { type Pair, startPair, type Trial } from './pair.ts'
import { protocolTrials } from './protocol-trials.ts'
import { streamTrials } from './stream-trials.ts'
import { troubleTrials } from './trouble-trials.ts'

const USAGE = 'Usage: npm run soak -- interop [--only links|trouble|move|streams|clients|protocols]'
/** Each group starts its own brokers. */
const GROUPS: Readonly<Record<string, (pair: Pair) => Iterable<Trial> | Promise<Iterable<Trial>>>> = {
  links: linkTrials,
  trouble: troubleTrials,
  move: moveTrials,
  streams: streamTrials,
  clients: clientTrials,
  protocols: protocolTrials,
}

const { only } = readFlags(USAGE, { only: { type: 'string' } })
const groups = Object.entries(GROUPS).filter(([name]) => name === (only ?? name))
if (groups.length === 0 || !rabbitmqInstalled()) {
  console.error(groups.length === 0 ? USAGE : 'RabbitMQ is not installed here (Debian: rabbitmq-server)')
  process.exit(2)
}

let failures = 0
for (const [name, trialsOf] of groups) {
  const pair = await startPair()
  try {
    console.log(`# ${name}, with RabbitMQ ${pair.rabbitmqNode.release}`)
    for (const [what, run] of await trialsOf(pair)) {
      try {
        console.log(`ok      ${what}: ${await run()}`)
      } catch (error) {
        failures += 1
        console.log(`FAILED  ${what}: ${inspect(error)}`)
      }
    }
  } finally {
    await pair.stop()
  }
}
console.log(failures === 0 ? 'PASSED' : `FAILED: ${failures} trials`)
process.exit(failures === 0 ? 0 : 1)
