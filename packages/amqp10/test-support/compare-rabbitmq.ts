// `npm run soak -- compare-amqp10`: plays the AMQP 1.0 conversations on RabbitMQ 4.2, and exits with 1 if its answers differ
// from the recording that the tests compare Warren with. `--record` replaces the recording.
// COMPARED_RABBITMQ selects the release (packages/testkit/src/rabbitmq/rabbitmq-node.ts).
import { deepStrictEqual } from 'node:assert'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import { CONVERSATIONS, converse, RECORDING } from './conversations.ts'
import { TestClient } from './test-client.ts'

/** RabbitMQ is taken to have answered when it has sent nothing for this long. */
const QUIET_MS = 1_500

function logIn(port: number): Promise<TestClient> {
  const chunks: Buffer[] = []
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  socket.on('data', (chunk) => chunks.push(chunk)).on('error', (error) => console.error(error.message))
  const read = async (): Promise<Buffer> => {
    for (let count = -1; count < chunks.length; await sleep(QUIET_MS)) count = chunks.length
    return Buffer.concat(chunks.splice(0))
  }
  return new TestClient({ write: (bytes) => socket.write(bytes), read, destroy: () => socket.destroy() }).logIn()
}

const { first, stop } = await startRabbitmqCluster('amqp10', 1)
try {
  const play = async (title: string) => [title, await converse(title, () => logIn(first.amqpPort)).catch(String)]
  const answers = Object.fromEntries(await Promise.all(Object.keys(CONVERSATIONS).map(play)))
  if (process.argv.includes('--record')) writeFileSync(RECORDING, `${JSON.stringify(answers)}\n`)
  deepStrictEqual(answers, JSON.parse(readFileSync(RECORDING, 'utf8')))
  console.log(`RabbitMQ ${first.release} answers ${Object.keys(answers).length} conversations as recorded`)
} finally {
  await stop()
}
