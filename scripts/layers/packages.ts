/** The table of packages. The layer, style and lint checks and mutation testing all select their sources from it. */

export type Trait =
  /** Uses no `node:` module, clock, timer or randomness, so that the simulator can run it. */
  | 'pure'
  /** Takes the memory that clients can make grow from the account (decision 0049). */
  | 'charged'

interface Package {
  readonly traits: readonly Trait[]
  /** The packages, or second entry points, that it may import. ARCHITECTURE.md has a diagram of the layers. */
  readonly imports: readonly string[]
}

export const PACKAGES: Readonly<Record<string, Package>> = {
  kernel: { traits: ['pure'], imports: [] },
  codec: { traits: ['pure'], imports: ['kernel'] },
  'amqp10-codec': { traits: ['pure'], imports: ['kernel', 'codec'] },
  'node-files': { traits: [], imports: ['kernel'] },
  raft: { traits: ['pure'], imports: ['kernel'] },
  queue: { traits: ['pure'], imports: ['kernel'] },
  storage: { traits: ['pure'], imports: ['kernel', 'codec'] },
  model: { traits: ['pure'], imports: ['kernel', 'codec', 'amqp10-codec'] },
  cluster: { traits: ['pure'], imports: ['kernel', 'raft', 'model', 'storage'] },
  auth: { traits: ['pure', 'charged'], imports: ['codec', 'kernel', 'model'] },
  broker: {
    traits: ['pure', 'charged'],
    imports: ['kernel', 'codec', 'amqp10-codec', 'model', 'queue', 'storage', 'cluster', 'auth'],
  },
  salvage: {
    traits: ['pure', 'charged'],
    imports: ['broker', 'cluster', 'codec', 'kernel', 'model', 'queue', 'storage'],
  },
  streams: {
    traits: ['pure', 'charged'],
    imports: ['amqp10-codec', 'broker', 'cluster', 'codec', 'kernel', 'model', 'storage', 'salvage'],
  },
  standby: { traits: ['pure'], imports: ['kernel', 'model', 'cluster', 'broker'] },
  backup: {
    traits: ['pure', 'charged'],
    imports: [
      'kernel',
      'codec',
      'model',
      'cluster',
      'broker',
      'amqp10-codec',
      'queue',
      'storage',
      'mqtt-state',
      'streams',
    ],
  },
  stomp: { traits: ['pure', 'charged'], imports: ['kernel', 'codec', 'session'] },
  shovel: { traits: ['pure'], imports: ['kernel', 'codec', 'amqp10-codec', 'model', 'amqp10'] },
  session: {
    traits: ['pure', 'charged'],
    imports: ['kernel', 'codec', 'amqp10-codec', 'model', 'storage', 'cluster', 'broker', 'auth', 'streams'],
  },
  amqp: { traits: ['pure', 'charged'], imports: ['kernel', 'codec', 'model', 'session'] },
  'mqtt-state': {
    traits: ['pure', 'charged'],
    imports: ['kernel', 'codec', 'model', 'storage', 'cluster', 'broker', 'session', 'auth'],
  },
  mqtt: { traits: ['pure', 'charged'], imports: ['kernel', 'codec', 'session', 'mqtt-state'] },
  amqp10: { traits: ['pure', 'charged'], imports: ['kernel', 'codec', 'amqp10-codec', 'model', 'session'] },
  operations: {
    traits: [],
    imports: [
      'kernel',
      'codec',
      'amqp10-codec',
      'model',
      'cluster',
      'broker',
      'session',
      'mqtt-state',
      'shovel',
      'backup',
      'auth',
      'streams',
      'standby',
      'salvage',
    ],
  },
  'stream-protocol': { traits: ['pure', 'charged'], imports: ['kernel', 'codec', 'session'] },
  // Types only: the console runs in a browser.
  console: { traits: [], imports: ['operations/types', 'migration'] },
  migration: {
    traits: [],
    imports: ['kernel', 'codec', 'amqp10-codec', 'model', 'broker', 'shovel', 'operations', 'platform', 'auth'],
  },
  management: {
    traits: [],
    imports: ['kernel', 'codec', 'model', 'broker', 'session', 'amqp', 'operations', 'migration', 'console', 'auth'],
  },
  rpc: { traits: [], imports: ['node-files', 'kernel', 'cluster', 'broker'] },
  ctl: {
    traits: [],
    imports: [
      'node-files',
      'backup/contents',
      'config/plugins',
      'config/service',
      'kernel',
      'rpc/client',
      'server/stored-queues',
    ],
  },
  perf: { traits: [], imports: ['kernel', 'codec'] },
  config: { traits: [], imports: ['node-files', 'kernel', 'codec', 'model', 'cluster', 'shovel', 'rpc', 'auth'] },
  control: {
    traits: [],
    imports: [
      'backup',
      'node-files',
      'kernel',
      'codec',
      'model',
      'cluster',
      'broker',
      'shovel',
      'operations',
      'migration',
      'rpc',
      'config',
    ],
  },
  platform: { traits: [], imports: ['kernel', 'codec', 'broker', 'rpc', 'config', 'auth'] },
  tracing: { traits: [], imports: ['kernel', 'broker', 'config', 'platform'] },
  'auth-backends': { traits: [], imports: ['kernel', 'model', 'management', 'config', 'platform', 'auth'] },
  server: {
    traits: [],
    imports: [
      'backup',
      'node-files',
      'auth-backends',
      'migration',
      'platform',
      'tracing',
      'stomp',
      'config',
      'config/service',
      'control',
      'kernel',
      'codec',
      'raft',
      'queue',
      'storage',
      'model',
      'cluster',
      'broker',
      'shovel',
      'session',
      'amqp',
      'mqtt',
      'mqtt-state',
      'amqp10',
      'operations',
      'management',
      'stream-protocol',
      'rpc',
      'auth',
      'streams',
      'salvage',
      'standby',
    ],
  },
  sim: {
    traits: ['pure'],
    imports: [
      'backup',
      'kernel',
      'codec',
      'raft',
      'model',
      'queue',
      'storage',
      'cluster',
      'broker',
      'session',
      'amqp',
      'mqtt',
      'mqtt-state',
      'amqp10',
      'amqp10-codec',
      'stomp',
      'stream-protocol',
      'server/lifecycle',
      'server/removal',
      'testkit/fakes',
      'testkit/heap',
      'testkit/ledger',
      'streams',
      'salvage',
      'standby',
    ],
  },
  testkit: { traits: [], imports: ['kernel', 'codec', 'storage', 'rpc', 'server'] },
}

export function packagesThatAre(trait: Trait): string[] {
  return Object.keys(PACKAGES).filter((name) => PACKAGES[name]?.traits.includes(trait))
}
