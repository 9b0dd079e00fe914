// A node dies, with queues that it leads and clients that are connected to it. Those that know another node go on there; the others
// wait until it is back.

import { until } from '@warren/testkit/nodes'
import { expect, test } from 'vitest'
import { revive } from '../brokers.ts'
import { PYTHON, startWorker } from '../celery/worker.ts'
import { JAVA } from '../java/command.ts'
import { isInstalled, nodes, placeOfDeath } from '../places.ts'
import { Program } from '../program.ts'

const folder = (name: string): { cwd: string } => ({ cwd: `${import.meta.dirname}/../${name}` })

test('the frameworks outlive the node that they are connected to and that has their queues', async () => {
  const [, other, , dying] = nodes()
  const isAlone = other.processId === dying.processId
  const place = placeOfDeath('node-death')
  await place.prepare({ celery: {}, 'bunny-audit': { 'x-queue-type': 'quorum' } })
  await place.mirror('celery')
  if (!isAlone)
    for (const queue of ['celery', 'bunny-audit'])
      await until(`${queue} has replicas in sync`, async () => (await place.inSync(queue)) === 2)

  const known = [dying, other].map(({ amqpPort }) => `127.0.0.1:${amqpPort}`)
  const elsewhere: Program[] = []
  if (isInstalled('Bunny')) elsewhere.push(new Program(['ruby', 'recovery.rb', place.vhost, ...known], folder('bunny')))
  if (isInstalled('Java client'))
    elsewhere.push(new Program([...JAVA, 'Recovery.java', place.vhost, ...known], folder('java')))
  const waiting: Program[] = []
  if (isInstalled('amqp-connection-manager'))
    waiting.push(new Program([process.execPath, 'jobs.js', place.home], folder('amqp-connection-manager')))
  await Promise.all([...elsewhere, ...waiting].map((program) => program.said('ready\n')))
  const worker = isInstalled('Celery')
    ? await startWorker(`${place.home};${place.server}`, 'failover', 'celery')
    : undefined
  const sendTasks = async (): Promise<Program | undefined> => {
    if (worker === undefined) return undefined
    const application = new Program([PYTHON, 'storm.py'], { ...folder('celery'), env: { BROKER_URI: place.client } })
    await application.said('under way')
    return application
  }

  // Where there is but one node, no application can send while it is dead.
  const before = isAlone ? undefined : await sendTasks()
  process.kill(dying.processId, 'SIGKILL')
  const revived = isAlone ? await revive(dying) : undefined
  const application = before ?? (await sendTasks())
  for (const program of elsewhere)
    expect((await program.ended()).slice(-2)).toEqual(['confirmed: true', expect.stringMatching(/^after/)])
  if (application !== undefined) expect(await application.ended()).toEqual(['under way', 'all done: True'])
  worker?.kill()

  const back = revived ?? (await revive(dying))
  for (const program of waiting) expect((await program.ended()).at(-1)).toBe('confirmed and received: 300')
  await back.kill()
})
