// `npm run soak -- workers [--short] [WORD...]`: plays the scenarios on one node of Warren and one of RabbitMQ, all at
// once, and fails unless Warren finishes every job that RabbitMQ finishes. The words select the scenarios whose names
// contain all of them.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installDebianPackages, selectReferenceRabbitmq } from '@warren/testkit/install'
import { freePort, localNodes, useBundle } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import { CLIENTS } from './clients.ts'
import { type Outcome, play } from './play.ts'
import { canFinish, requiredJobs, SCENARIOS, type Scenario } from './scenarios.ts'

/** The default of both brokers. */
const HEARTBEAT_SECONDS = 60
/** At this speed, the slow job still ends 18 s before the third heartbeat timeout. */
const SHORT_SPEED = 3

interface Result {
  readonly scenario: Scenario
  readonly onWarren: Outcome
  readonly onRabbitmq: Outcome
}

const args = process.argv.slice(2)
const speed = args.includes('--short') ? SHORT_SPEED : 1
const words = args.filter((word) => word !== '--short')
const scenarios = SCENARIOS.filter(({ name }) => words.every((word) => name.includes(word)))
if (scenarios.length === 0) {
  const names = SCENARIOS.map(({ name }) => `  ${name}`)
  console.error(['Usage: npm run soak -- workers [--short] [WORD...]', 'The scenarios are:', ...names].join('\n'))
  process.exit(64)
}
installDebianPackages(scenarios.flatMap(({ client }) => CLIENTS[client].debianPackages))
if (!selectReferenceRabbitmq()) {
  console.error('RabbitMQ could not be installed. Put micromamba on the PATH, or set COMPARED_RABBITMQ.')
  process.exit(1)
}

useBundle()
const folder = mkdtempSync(join(tmpdir(), 'workers-'))
const settings = speed === 1 ? [] : [`heartbeat = ${HEARTBEAT_SECONDS / speed}`]
writeFileSync(join(folder, 'cookie'), 'WORKERS', { mode: 0o600 })
writeFileSync(join(folder, 'warren.conf'), [...settings, ''].join('\n'))
const [warren] = await localNodes(1, folder, ['--config', join(folder, 'warren.conf')])
const rabbitmq = new RabbitmqNode({
  name: `workers-${process.pid}@localhost`,
  amqpPort: await freePort(),
  distributionPort: await freePort(),
  folder: join(folder, 'rabbitmq'),
  settings,
})
// The workers and Warren's node have exit handlers of their own, which a signal would skip.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(130))
process.once('exit', () => {
  rabbitmq.signal('SIGKILL')
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
})

warren.start()
await Promise.all([warren.ready(), rabbitmq.start()])
console.log(`Playing ${scenarios.length} scenarios on Warren and on RabbitMQ ${rabbitmq.release} ...`)
const results = await Promise.all(scenarios.map(compare))
printTable(results)
const violations = results.flatMap(violationsOf)
for (const violation of violations) console.error(violation)
if (violations.length > 0) console.error(`The end of Warren's log:\n${warren.logTail(20)}`)
await Promise.all([warren.kill(), rabbitmq.kill()])
console.log(`${scenarios.length} scenarios, ${violations.length} violations`)
process.exit(violations.length === 0 ? 0 : 1)

async function compare(scenario: Scenario): Promise<Result> {
  const playOn = (name: string, uri: string): Promise<Outcome> => {
    const journals = join(folder, `journals-${name}`)
    mkdirSync(journals, { recursive: true })
    return play(scenario, { uri, folder: journals, speed })
  }
  const [onWarren, onRabbitmq] = await Promise.all([playOn('warren', warren.uri), playOn('rabbitmq', rabbitmq.uri)])
  return { scenario, onWarren, onRabbitmq }
}

function violationsOf({ scenario, onWarren, onRabbitmq }: Result): string[] {
  const violations: string[] = []
  const expected = new Set([...onRabbitmq.finished, ...requiredJobs(scenario).map(({ name }) => name)])
  const missing = [...expected].filter((name) => !onWarren.finished.has(name))
  if (missing.length > 0)
    violations.push(`${scenario.name}: Warren did not finish ${missing.join(', ')}\n${onWarren.output}`)
  if (onRabbitmq.starts === 0)
    violations.push(`${scenario.name}: no job started on RabbitMQ, so nothing was compared\n${onRabbitmq.output}`)
  return violations
}

function printTable(results: readonly Result[]): void {
  console.log('| jobs | client | queue | Warren | RabbitMQ |\n| --- | --- | --- | --- | --- |')
  for (const { scenario, onWarren, onRabbitmq } of results) {
    const cells = [onWarren, onRabbitmq].map(({ finished, starts, seconds, repeatedJob }) => {
      const jobCount = scenario.jobs.filter(canFinish).length
      const blocker = repeatedJob !== undefined && finished.size < jobCount ? `, blocked by ${repeatedJob}` : ''
      return `${finished.size} of ${jobCount} finished, ${starts} starts, ${seconds} s${blocker}`
    })
    console.log(`| ${[scenario.workload, scenario.client, scenario.queueType, ...cells].join(' | ')} |`)
  }
}
