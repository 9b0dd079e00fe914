// `npm run soak -- compare-streams`: plays the conversations of test/conformance/streams on RabbitMQ 4.2, and exits with 1
// if its answers differ from the recording that the tests compare Warren with. `--record` replaces the recording.
// COMPARED_RABBITMQ selects the release (packages/testkit/src/rabbitmq/rabbitmq-node.ts).
import { deepStrictEqual } from 'node:assert'
import { readFileSync, writeFileSync } from 'node:fs'
import { freePort } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import { StreamClient } from '@warren/testkit/streams'
import { CONVERSATIONS, converse, LIMITED_USER, RECORDING } from '../conformance/streams/conversations.ts'

const port = await freePort()
const { first, stop } = await startRabbitmqCluster('streams', 1, undefined, {
  plugins: ['rabbitmq_stream'],
  settings: [`stream.listeners.tcp.1 = 127.0.0.1:${port}`],
})
try {
  first.ctl('add_user', LIMITED_USER, LIMITED_USER)
  first.ctl('set_permissions', LIMITED_USER, '^open-', '^open-', '^open-')
  const answers: Record<string, unknown> = {}
  for (const title of Object.keys(CONVERSATIONS))
    answers[title] = await converse(title, () => StreamClient.connect(port)).catch(String)
  if (process.argv.includes('--record')) writeFileSync(RECORDING, `${JSON.stringify(answers)}\n`)
  deepStrictEqual(answers, JSON.parse(readFileSync(RECORDING, 'utf8')))
  console.log(`RabbitMQ ${first.release} answers ${Object.keys(answers).length} conversations as recorded`)
} finally {
  await stop()
}
