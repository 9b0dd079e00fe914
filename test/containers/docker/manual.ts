// Executes the examples of the manual that are marked `not run: needs Docker`, as they stand, in a copy of the clone.
// After each one, the broker on the published port must have the messages that it has confirmed.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readMarkdown, reasonNotRun } from '@warren/testkit/markdown'
import { passed, present, ROOT, run, WAIT_MS } from '../programs.ts'
import { countMessages, MESSAGES, publish, QUEUE, removeContainers, URL, withChannel } from './containers.ts'
import { type Engine, waitFor } from './engine.ts'

interface Example {
  readonly place: string
  readonly script: string
}

const MANUAL = 'packages/docs'
/** These two pages start brokers of their own. The examples on other pages continue from the README's container. */
const OWN_PAGE = join(MANUAL, 'containers.md')
const STANDBY_PAGE = join(MANUAL, 'standby-site.md')
const COMPOSE = ['compose', '--project-name', 'warren']

export async function checkManual(engine: Engine, clone: string): Promise<void> {
  const pages = readdirSync(join(ROOT, MANUAL)).filter((name) => name.endsWith('.md'))
  const others = pages.map((name) => join(MANUAL, name)).filter((page) => page !== OWN_PAGE && page !== STANDBY_PAGE)
  const own = examplesOn(OWN_PAGE)
  const usesCompose = ({ script }: Example): boolean => script.includes('docker compose')

  await runExamples(engine, clone, examplesOn(STANDBY_PAGE))
  await runExamples(
    engine,
    clone,
    ['README.md', ...others].flatMap((page) => examplesOn(page)),
  )
  await runExamples(
    engine,
    clone,
    own.filter((example) => !usesCompose(example)),
  )
  await runExamples(engine, clone, own.filter(usesCompose))
  await checkFailover(engine)
}

function examplesOn(page: string): readonly Example[] {
  return readMarkdown(readFileSync(join(ROOT, page), 'utf8'))
    .blocks.filter((block) => reasonNotRun(block) === 'needs Docker')
    .map(({ line, lines }) => ({ place: `${page}:${line}`, script: lines.join('\n') }))
}

/** The first example starts the broker. */
async function runExamples(engine: Engine, clone: string, examples: readonly Example[]): Promise<void> {
  const first = present(examples[0], 'the example that starts the broker')
  await removeContainers(engine)
  for (const example of examples) {
    if (/\brestore\b/.test(example.script)) await withChannel(URL, (channel) => channel.deleteQueue(QUEUE))
    await run(['bash', '-ec', `cd "$1"\n${example.script}`, 'bash', clone], engine.environment, '', 3 * WAIT_MS)
    if (example === first) {
      await waitFor('the broker accepts clients', () => withChannel(URL, async () => true))
      await publish()
    }
    await expectMessages(MESSAGES)
    passed(`${example.place} works`)
  }
}

/** Continues with the cluster of the Compose file. */
async function checkFailover(engine: Engine): Promise<void> {
  const listing = ['ctl', 'list_queues', '--silent', '--formatter', 'json', 'leader', 'members']
  const [{ leader, members }] = JSON.parse(await engine.docker(...COMPOSE, 'exec', '-T', 'node-1', ...listing))
  assert.deepEqual(members.toSorted(), ['rabbit@node-1', 'rabbit@node-2', 'rabbit@node-3'])

  await engine.docker(...COMPOSE, 'kill', leader.replace('rabbit@', ''))
  await expectMessages(MESSAGES)
  await publish()
  await expectMessages(2 * MESSAGES)
  passed("with the queue's leader killed, the Compose cluster keeps its messages and confirms more through HAProxy")
}

/** HAProxy needs some seconds to notice which nodes are up. */
async function expectMessages(count: number): Promise<void> {
  await waitFor(`the queue has ${count} messages`, async () => (await countMessages()) === count)
}
