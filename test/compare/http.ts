// `npm run soak -- compare-http`: sends the requests of test/conformance/http to RabbitMQ and to one Warren node, and
// prints where the responses differ. Exits with 1 if a difference is not listed in test/conformance/http/deviations.ts.
// RabbitMQ is Debian's 3.10, or the 4.2 whose `sbin` folder COMPARED_RABBITMQ names.
//
//   npm run soak -- compare-http             asks both
//   npm run soak -- compare-http --record    also writes RabbitMQ's responses to testdata/, for `npm test`
//   npm run soak -- compare-http --recorded  compares with both recordings instead of starting RabbitMQ
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { differencesFrom, unmeant } from '../conformance/http/deviations.ts'
import { type HttpAnswer, playRequests } from '../conformance/http/play.ts'
import { RELEASES, type Release, readAnswers, releaseOf, writeAnswers } from '../conformance/http/recorded.ts'
import { warrenTarget } from '../conformance/http/warren-target.ts'

/** RabbitMQ samples every 5 s. */
const STATISTICS_MS = 11_000

const isRecorded = process.argv.includes('--recorded')
if (!isRecorded && !rabbitmqInstalled()) {
  console.error(
    'RabbitMQ is not installed here (Debian: rabbitmq-server); --recorded compares with what it answered before',
  )
  process.exit(2)
}
let stop = async (): Promise<void> => {}
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => void stop().finally(() => process.exit(130)))
}

const recordings = isRecorded
  ? RELEASES.map((release) => ({ release, answers: readAnswers(release) }))
  : [await askRabbitmq()]
if (process.argv.includes('--record')) for (const { release, answers } of recordings) writeAnswers(release, answers)
const warren = await warrenTarget()
stop = warren.close
const ours = await playRequests(warren.target).finally(stop)
let unexplainedCount = 0
for (const { release, answers } of recordings) {
  const found = differencesFrom(release, ours, answers)
  const unexplained = unmeant(found, release)
  let request = ''
  for (const one of unexplained) {
    if (one.request !== request) console.log(`\n${one.request}`)
    request = one.request
    console.log(`  ${one.at}\n    RabbitMQ ${one.rabbitmq}\n    Warren   ${one.warren}`)
  }
  console.log(
    `\nRabbitMQ ${release}: ${answers.length} requests, ${found.length} differences, ${unexplained.length} unexplained`,
  )
  unexplainedCount += unexplained.length
}
process.exit(unexplainedCount === 0 ? 0 : 1)

async function askRabbitmq(): Promise<{ readonly release: Release; readonly answers: readonly HttpAnswer[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-compare-'))
  const [amqpPort, distributionPort, httpPort] = [await freePort(), await freePort(), await freePort()]
  const name = `compare${process.pid}@localhost`
  const node = new RabbitmqNode({
    name,
    amqpPort,
    distributionPort,
    folder: join(folder, 'rabbitmq'),
    plugins: ['rabbitmq_management'],
    settings: [`management.tcp.port = ${httpPort}`, 'management.tcp.ip = 127.0.0.1'],
  })
  stop = async () => {
    await node.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    await node.start()
    const url = `http://127.0.0.1:${httpPort}`
    const release = releaseOf(node.release)
    const target = { name: 'RabbitMQ', url, node: name, amqpPort, folder, statisticsMs: STATISTICS_MS }
    return { release, answers: await playRequests(target, release !== '3.10') }
  } finally {
    await stop()
  }
}
