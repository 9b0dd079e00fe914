// `npm run bench -- [BENCHMARK] [OPTIONS]`: runs one benchmark, by default `messages`. `npm run bench -- list` lists them.
import { selectReferenceRabbitmq } from '@warren/testkit/install'
import { useBundle } from '@warren/testkit/nodes'
import { stop } from '../command-line.ts'

const BENCHMARKS: Readonly<Record<string, readonly [file: string, summary: string]>> = {
  messages: ['./messages/main.ts', 'throughput, latency and failover, in pairs with RabbitMQ or other releases'],
  pinned: ['./pinned/main.ts', 'messages per CPU second beside other releases, all on one core at once (Linux)'],
  threads: [
    './threads/main.ts',
    'CPU time of the main thread and of all threads, with and without I/O threads (Linux)',
  ],
  memory: ['./messages/memory.ts', 'resident memory and idle CPU time, in pairs with RabbitMQ'],
  commits: ['./commits/main.ts', 'transactions of one message on three nodes, in pairs with RabbitMQ'],
  protocols: ['./protocols/main.ts', 'STOMP, MQTT and AMQP 1.0, in pairs with RabbitMQ and Mosquitto'],
  streams: ['./streams/main.ts', 'stream publishing and replay, and their effect on a queue, beside RabbitMQ'],
  'stream-scale': ['./streams/scale.ts', 'a large stream and many idle partitions on one node'],
  sizing: ['./sizing.ts', 'CPU time per message on each node, with local and forwarded clients, replicas and TLS'],
  capacity: ['./capacity.ts', "the estimated capacity of several nodes as a multiple of one node's"],
  backlog: ['./backlog.ts', 'memory, disk and start time with a large backlog'],
  forgotten: [
    './forgotten-backlog.ts',
    'CPU time and stalls while two queues take, recover and lose 50 million messages',
  ],
  aged: ['./aged.ts', 'CPU time per message on three old nodes, beside three young ones (Linux)'],
  degraded: ['./degraded/main.ts', 'confirms beside a slow or hung node, in pairs with RabbitMQ (Linux, root)'],
  pressure: ['./pressure.ts', 'event loop delay with a backlog and misbehaving clients or peers'],
  steps: ['./steps.ts', 'event loop delay while a large message is copied or encoded'],
  devices: ['./protocols/devices/main.ts', 'the cost of MQTT sessions beside Mosquitto; mass reconnects and failover'],
  embedded: ['./features/embedded.ts', 'the start and the reset of an embedded broker, beside a start of RabbitMQ'],
  transactional: ['./features/transactional.ts', 'transactions per second, and the memory of pending ones'],
  backup: ['./features/backup.ts', 'time, confirm latency and memory of a backup under load, and its restore'],
  scale: ['./scale/main.ts', 'leader changes with many queues, and with a large backlog'],
  standby: ['./standby/main.ts', 'the cost, lag, catch-up and promotion of a standby site (Linux, root)'],
}

/** Installed nodes run from the bundle, which starts faster and takes less memory than the sources. */
const AS_INSTALLED = [
  'messages',
  'pinned',
  'threads',
  'memory',
  'commits',
  'streams',
  'stream-scale',
  'backup',
  'embedded',
  'scale',
  'protocols',
  'sizing',
  'capacity',
  'standby',
  'backlog',
  'forgotten',
  'degraded',
]

const [first] = process.argv.slice(2)
const name = first === undefined || first.startsWith('-') ? 'messages' : process.argv.splice(2, 1).join()
const list = [
  'Usage: npm run bench -- [BENCHMARK] [OPTIONS]; a benchmark prints its options with --help.',
  ...Object.entries(BENCHMARKS).map(([each, [, summary]]) => `  ${each.padEnd(14)} ${summary}`),
].join('\n')
const benchmark = Object.hasOwn(BENCHMARKS, name) ? BENCHMARKS[name] : undefined

if (name === 'list') console.log(list)
else if (benchmark === undefined) stop(list)
else {
  const needsPeer = !process.argv.some((word) => /^--(?:alone|against|watched|encryption|arguments|help)\b/.test(word))
  const comparesRabbitmq = ['messages', 'memory', 'commits', 'protocols', 'streams', 'degraded', 'embedded'].includes(
    name,
  )
  if (((comparesRabbitmq && needsPeer) || process.argv.includes('--rabbitmq')) && !selectReferenceRabbitmq())
    console.error("The installation failed. Comparing with Debian's rabbitmq-server instead, if it is installed.")
  if (AS_INSTALLED.includes(name) && !process.argv.includes('--help')) useBundle({ isAsShipped: true })
  await import(benchmark[0])
}
