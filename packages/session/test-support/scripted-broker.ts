/** A real broker with real queues on a scripted metadata service. It starts much faster than a cluster. */
import { crc32 } from 'node:zlib'
import { contentRoutingKey, copyBody, tableToPlain } from '@warren/codec'
import { fake, ManualTime, MemoryDisk } from '@warren/fakes'
import { type LogFields, type NodeId, type NodeName, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { MessageLog } from '@warren/storage'
import { Broker } from '../src/broker.ts'
import { DEFAULT_BROKER_CONFIG } from '../src/node/broker-config.ts'
import { type ClientOptions, ScriptedClient } from './scripted-client.ts'
import { PLAIN_HASH, queueDeclaration, ScriptedMetadata } from './scripted-node.ts'
import { propertiesOf } from './scripted-queue.ts'

/** The broker has the transient queue `q`. The commands in `before` are applied before it starts. */
export async function startBroker({ config = {}, before = [], ...options } = {}) {
  const time = new ManualTime()
  const effects: unknown[] = []
  const service = new ScriptedMetadata(time, effects)
  for (const command of before) service.commit(command)

  const lines: { text: string }[] = []
  const write = (text: string, fields?: LogFields) => void lines.push({ text, ...fields })
  const log = { debug: write, info: write, warn: write, error: write, scope: () => log }
  const sizes = { segmentBytes: 1_048_576, pageBytes: 131_072 }
  const opened = await MessageLog.open({ disk: new MemoryDisk(), crc32, log: SILENT_LOG, onFailure() {}, ...sizes })
  const random = new SeededRandom(1)
  const broker = new Broker({
    nodeId: 'a' as NodeId,
    nodeName: 'rabbit@a' as NodeName,
    incarnation: 1,
    config: { ...DEFAULT_BROKER_CONFIG, ...config },
    extensions: [],
    metadata: fake(service),
    lanes: fake({ isUp: () => false }),
    messageLog: opened.log,
    recovered: opened.recovered,
    clock: time,
    timers: time,
    random,
    secrets: random,
    log,
    hash: PLAIN_HASH,
    ...options,
  })
  const declare = (name: string, table = {}) => service.commit(queueDeclaration(name, table, { durable: false }))
  declare('q')

  /** Lets `ms` pass, and returns the effects since the last call. */
  const run = (ms = 0) => {
    for (let passedMs = 0; ; passedMs += 500) {
      for (let steps = 0; time.step(); steps += 1) if (steps > 2_000) throw new Error('the work does not end')
      if (passedMs >= ms) return effects.splice(0)
      time.advance(Math.min(500, ms - passedMs))
    }
  }
  const connect = (more?: ClientOptions) => new ScriptedClient(broker, effects, more)

  /** Consumes from a new queue of the exchange. The result returns the messages since its last call. */
  const watch = (exchange: string, pattern = '#', queue = 'watched') => {
    const messages: object[] = []
    const deliver = (_tag: number, _redelivered: boolean, source: Buffer, start: number, end: number) => {
      const headers = tableToPlain(propertiesOf(source, start).headers ?? [])
      messages.push({ key: contentRoutingKey(source, start), headers, body: copyBody(source, start, end).toString() })
    }
    const take = () => {
      run()
      return messages.splice(0)
    }
    declare(queue)
    service.bind(exchange, queue, pattern)
    run()
    connect().open().subscribe(queue, { noAck: true }, { deliver })
    take()
    return take
  }
  const logged = (text: string) => lines.filter((line) => line.text.startsWith(text))
  return { broker, service, time, run, connect, declare, watch, logged }
}
