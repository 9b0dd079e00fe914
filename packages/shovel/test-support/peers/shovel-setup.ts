/** Shovels between the virtual hosts `from` and `to` of scripted brokers. */
import { tableToPlain } from '@warren/codec'
import { vi } from 'vitest'
import { Recovery } from '../../src/carrying/recovery.ts'
import { Tally } from '../../src/carrying/tally.ts'
import { readShovel, type ShovelSettings } from '../../src/parameters/shovel-parameter.ts'
import type { Progress } from '../../src/shovels/shovel-progress.ts'
import { type Past, ShovelRun } from '../../src/shovels/shovel-run.ts'
import type { Amqp10Script } from './amqp10-peer.ts'
import type { BasicPeer, BasicScript } from './basic-peer.ts'
import { PeerNetwork } from './peer-network.ts'

export const FROM_EXCHANGE = { 'src-queue': undefined, 'src-exchange': 'in-x', 'src-exchange-key': 'in-key' }
export const TO_EXCHANGE = { 'dest-queue': undefined, 'dest-exchange': 'out-x', 'dest-exchange-key': 'out-key' }
export const FROM_ADDRESS = { 'src-queue': undefined, 'src-protocol': 'amqp10', 'src-address': '/queues/in' }
export const TO_ADDRESS = { 'dest-queue': undefined, 'dest-protocol': 'amqp10', 'dest-address': '/queues/out' }
export const STATIC_OPTIONS = { sourceDeclarations: [], destinationDeclarations: [], consumerArguments: [] }
/** An encoded AMQP 1.0 message with one data section. */
export const AMQP10_MESSAGE = '\x00\x53\x75\xa0\x05hello'

/** The parameter of a shovel from the queue `in` to the queue `out`. An undefined value removes a key. */
export function shovelJson(changes: object = {}): string {
  return JSON.stringify({
    'src-uri': 'amqp:///from',
    'src-queue': 'in',
    'dest-uri': 'amqp:///to',
    'dest-queue': 'out',
    ...changes,
  })
}

export function shovelSettings(changes: object = {}): ShovelSettings {
  return readShovel(JSON.parse(shovelJson(changes)))
}

/** The `x-stream-offset` of each consumer of a connection. */
export function startsOf(peer: BasicPeer): unknown[] {
  return peer.received('basic.consume').map((consume) => tableToPlain(consume.arguments)['x-stream-offset'])
}

export interface RunSetup {
  readonly definition?: object
  readonly static?: ShovelSettings['static']
  readonly past?: Partial<Past>
  readonly isSingleMessage?: boolean
  readonly script?: BasicScript
  readonly amqp10Script?: Amqp10Script
  readonly isLocalQueue?: boolean
  readonly stored?: () => Progress
  readonly ensureStored?: (progress: Progress) => Promise<boolean>
}

/** One run, which has got as far as it can without time passing. `probes` are its further connections to the source. */
export async function startedRun(setup: RunSetup = {}) {
  const network = new PeerNetwork(setup.script, setup.amqp10Script)
  const past = { rotation: undefined, recovery: new Recovery(), tally: new Tally(), ...setup.past }
  past.recovery.isSingleMessage = setup.isSingleMessage ?? false
  const owner = {
    stored: setup.stored ?? (() => ({})),
    backlog: async () => undefined,
    backlogOpened: vi.fn(),
    isLocalQueue: () => setup.isLocalQueue ?? false,
    ensureStored: vi.fn(setup.ensureStored ?? (async () => true)),
    running: vi.fn(),
    waiting: vi.fn(),
    stopped: vi.fn(),
    ended: vi.fn(),
  }
  const settings = { ...shovelSettings(setup.definition), ...(setup.static && { static: setup.static }) }
  const run = new ShovelRun({ vhost: '/', name: 's' }, settings, past, network.parts, owner)
  await network.pass()

  const [source, ...probes] = network.basic.filter(({ address }) => address.vhost === 'from')
  const destination = network.basic.find(({ address }) => address.vhost === 'to') as BasicPeer
  return { network, run, owner, tally: past.tally, source: source as BasicPeer, probes, destination }
}
