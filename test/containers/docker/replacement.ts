// Uses the image as Compose files and Dockerfiles for RabbitMQ's image do.
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { passed } from '../programs.ts'
import {
  countMessages,
  logOf,
  MESSAGES,
  publish,
  QUEUE,
  refusalOf,
  startContainer,
  stateOf,
  URL,
  withChannel,
} from './containers.ts'
import { type Engine, waitFor } from './engine.ts'
import { IMAGE } from './image.ts'

const MIB = 1024 * 1024
const RABBITMQ_USER = 999

/** Each check starts without containers and volumes. */
export const CHECKS: readonly ((engine: Engine, folder: string) => Promise<void>)[] = [
  checkHostDirectory,
  checkFormerVolume,
  checkRabbitmqData,
  checkDerivedImage,
  checkOtherUser,
  checkSmallContainer,
  checkNodeGroup,
]

async function checkHostDirectory(engine: Engine, folder: string): Promise<void> {
  // The engine creates the directory, for root.
  const volume = ['--volume', `${join(folder, 'mnesia')}:/var/lib/rabbitmq/mnesia`]
  await startContainer(engine, 'first', '--hostname', 'hare', ...volume, IMAGE)
  await engine.docker('exec', 'first', 'rabbitmqctl', 'wait', '/var/lib/rabbitmq/mnesia/rabbit@hare.pid')
  assert.equal(statSync(join(folder, 'mnesia/warren/node.json')).uid, RABBITMQ_USER)
  await publish()
  await engine.docker('rm', '--force', '--volumes', 'first')

  await startContainer(engine, 'second', ...volume, IMAGE)
  assert.equal(await countMessages(), MESSAGES)
  passed("a host directory on mnesia keeps the messages of a killed container, and has RabbitMQ's PID file")
}

async function checkFormerVolume(engine: Engine): Promise<void> {
  const volume = ['--volume', 'former:/var/lib/rabbitmq']
  const asFormerImage = ['--user', 'rabbitmq', '--env', 'WARREN_DATA_DIR=/var/lib/rabbitmq/warren']
  await startContainer(engine, 'former', ...asFormerImage, ...volume, IMAGE)
  await publish()
  await engine.docker('stop', '--time', '60', 'former')
  assert.equal(await stateOf(engine, 'former', 'ExitCode'), '0')

  await startContainer(engine, 'current', ...volume, IMAGE)
  assert.equal(await countMessages(), MESSAGES)
  passed('a volume with the layout of 0.3.0 keeps its messages')
}

async function checkNodeGroup(engine: Engine): Promise<void> {
  const volume = ['--volume', 'group:/var/lib/rabbitmq']
  const twoNodes = ['--env', 'WARREN_NODES_PER_MACHINE=2']
  assert.match(await refusalOf(engine, ...twoNodes, '--memory', '256m', IMAGE), /needs 160 MiB/)
  await startContainer(engine, 'group', ...twoNodes, ...volume, IMAGE)
  await withChannel(URL, (channel) => channel.assertQueue('other'))
  await publish()
  assert.match(await engine.docker('exec', 'group', 'rabbitmqctl', 'list_queues', 'process'), /rabbit-2@/)
  await engine.docker('rm', '--force', 'group')

  await startContainer(engine, 'single', ...volume, IMAGE)
  const isRemoved = async (): Promise<boolean> => (await logOf(engine, 'single')).includes('surplus node removed')
  await waitFor('the additional node is removed', isRemoved)
  assert.equal(await countMessages(), MESSAGES)
  await withChannel(URL, (channel) => channel.checkQueue('other'))
  passed('the volume of a killed node group continues with one node, under another host name')
}

async function checkRabbitmqData(engine: Engine, folder: string): Promise<void> {
  const data = join(folder, 'rabbitmq')
  mkdirSync(join(data, 'mnesia/rabbit@old/msg_stores'), { recursive: true })
  const volume = ['--volume', `${data}:/var/lib/rabbitmq`]
  assert.match(await refusalOf(engine, ...volume, IMAGE), /rabbit@old contains RabbitMQ's data.*ctl migrate/s)
  assert.deepEqual(readdirSync(join(data, 'mnesia')), ['rabbit@old'])

  await startContainer(engine, 'empty', '--env', 'WARREN_IGNORE_RABBITMQ_DATA=true', ...volume, IMAGE)
  assert.match(await logOf(engine, 'empty'), /starting empty beside RabbitMQ's data/)
  assert(existsSync(join(data, 'mnesia/rabbit@old/msg_stores')))
  passed("RabbitMQ's data stops the start with advice, unless the operator allows an empty node")
}

async function checkDerivedImage(engine: Engine, folder: string): Promise<void> {
  const context = join(folder, 'derived')
  mkdirSync(context)
  writeFileSync(join(context, 'plugin.ez'), '')
  const lines = [
    `FROM ${IMAGE}`,
    'COPY plugin.ez /plugins/',
    'RUN chown rabbitmq:rabbitmq $RABBITMQ_HOME/plugins/plugin.ez',
    'RUN rabbitmq-plugins enable rabbitmq_delayed_message_exchange',
    'RUN rabbitmq-plugins enable --offline rabbitmq_mqtt',
    "RUN echo 'NODENAME=bunny@localhost' > /etc/rabbitmq/rabbitmq-env.conf",
  ]
  writeFileSync(join(context, 'Dockerfile'), lines.join('\n'))
  await engine.docker('build', '--quiet', '--tag', 'derived', context)

  await startContainer(engine, 'derived', '--health-interval', '2s', 'derived')
  await engine.docker('exec', 'derived', 'nc', '-z', 'localhost', '1883')
  await engine.docker('exec', 'derived', 'rabbitmq-plugins', 'enable', 'rabbitmq_stomp')
  await waitFor('it is healthy', async () => (await stateOf(engine, 'derived', 'Health.Status')) === 'healthy')
  passed('a derived image enables plugins and names its node, and its container becomes healthy')
}

async function checkOtherUser(engine: Engine, folder: string): Promise<void> {
  const restricted = ['--user', '12345', '--cap-drop', 'ALL', '--read-only', '--tmpfs', '/tmp']
  await startContainer(engine, 'restricted', ...restricted, IMAGE)
  await engine.docker('exec', 'restricted', 'rabbitmq-diagnostics', 'check_running')

  const volume = ['--volume', `${join(folder, 'of-root')}:/var/lib/rabbitmq`]
  assert.match(await refusalOf(engine, ...restricted, ...volume, IMAGE), /chown -R 12345/)
  assert.match(await refusalOf(engine, '--cap-drop', 'ALL', IMAGE), /--user 999:999/)
  passed('any user runs the image on a read-only file system; a missing permission is refused with advice')
}

/** The reservation is no limit. The backlog is larger than the container's memory. */
async function checkSmallContainer(engine: Engine): Promise<void> {
  const memory = ['--memory', '256m', '--memory-swap', '256m', '--memory-reservation', '64m']
  // The engine's folder may be on tmpfs, whose files would count as the container's memory.
  const onDisk = mkdtempSync('/var/tmp/warren-small-')
  process.once('exit', () => rmSync(onDisk, { recursive: true, force: true }))
  const volume = ['--volume', `${join(onDisk, 'mnesia')}:/var/lib/rabbitmq/mnesia`]
  await startContainer(engine, 'small', ...memory, ...volume, IMAGE)
  const status = async () => JSON.parse(await engine.docker('exec', 'small', 'ctl', 'status', '--formatter', 'json'))
  assert.equal((await status()).vm_memory_high_watermark_limit, Math.floor(0.7 * 256 * MIB))

  const [count, batch, body] = [80 * 1024, 1024, Buffer.alloc(4096)]
  let received = 0
  const hasArrived = waitFor('the backlog has passed through', () => received === count)
  const transferred = withChannel(URL, async (channel) => {
    await channel.assertQueue(QUEUE)
    for (let confirmed = 0; confirmed < count; confirmed += batch) {
      for (let n = 0; n < batch; n += 1) channel.sendToQueue(QUEUE, body, { persistent: true })
      await channel.waitForConfirms()
    }
    await channel.prefetch(batch)
    await channel.consume(QUEUE, (message) => {
      received += 1
      channel.ack(message)
    })
    await hasArrived
  })
  // The deadline of the wait also covers a publisher that stays blocked.
  await Promise.all([transferred, hasArrived])
  await waitFor('no alarm is left', async () => (await status()).alarms.length === 0)
  passed('a container with 256 MiB takes and delivers a backlog of 320 MiB')
}
