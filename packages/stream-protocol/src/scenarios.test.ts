/** Runs the shared scenarios that apply to streams, which have no acknowledgements, requeues or unroutable messages. */
import { offsetSpec, publishFrame, sized, u8, u16, u32 } from '@warren/testkit/streams'
import { runScenarios } from '../../session/test-support/scenarios.ts'
import { MemoryClient } from '../test-support/stream-cluster.ts'
import { Code } from './wire/commands.ts'
import { responseCode } from './wire/response-code.ts'

function eventsOf([command, fields]) {
  if (command === 'confirm') return fields.ids.map((id) => `confirmed ${id}`)
  if (command === 'metadataUpdate') return ['stream unavailable']
  if (command === 'deliver') return fields.messages.map((body) => `delivered ${body}`)
  return fields.code === undefined || fields.code === Code.ok ? [] : [fields.code]
}

async function connect(cluster, node, { user, password, vhost }) {
  const client = new MemoryClient(cluster, node)
  client.send('saslAuthenticate', u32(1), 'PLAIN', sized(`\0${user}\0${password}`))
  client.send('tune', u32(0), u32(0))
  client.send('open', u32(2), vhost)
  await cluster.quiet()
  const streams = []
  let published = 0
  return {
    declare: (stream) => client.send('create', u32(3), stream, {}),
    publish(stream, body) {
      if (!streams.includes(stream)) client.send('declarePublisher', u32(4), u8(streams.push(stream) - 1), '', stream)
      published += 1
      client.write(publishFrame(streams.indexOf(stream), [[published, sized(body)]]))
    },
    subscribe: (stream) => client.send('subscribe', u32(5), u8(0), stream, offsetSpec('first'), u16(100)),
    disconnect: () => client.destroy(),
    async events() {
      const events = (await client.drain()).flatMap(eventsOf)
      return events.length === 0 && client.isClosed ? ['closed'] : events
    },
  }
}

runScenarios({
  connect,
  shown: (error) => (error.kind === 'accessRevoked' ? 'stream unavailable' : responseCode(error)),
  hiddenEvents: ['blocked', 'unblocked'],
  isExemptFromChannelRules: true,
  queueArguments: { 'x-queue-type': 'stream' },
  subjects: ['permissions', 'limits', 'alarms', 'memory', 'storedMessages', 'refusals'],
})
