// Every entry point that takes a node's name is aimed at the port of a node with another name.
import { ok, SILENT_LOG } from '@warren/kernel'
import { Cookie, PeerEndpoint } from '@warren/rpc'
import { executeControl, findNode } from '@warren/rpc/client'
import { expect, onTestFinished, test } from 'vitest'
import { OwnMembership } from '../lifecycle/own-membership.ts'
import { newIdentity } from './identity.ts'
import { membershipPorts } from './membership-ports.ts'
import { probePeer } from './peer-discovery.ts'

const cookie = Buffer.from('SHARED')
const SELF = 'newcomer@127.0.0.1'

async function open(identity, onRequest = () => {}) {
  const execute = async () => {
    onRequest()
    return { kind: 'ok' }
  }
  const options = { host: '127.0.0.1', port: 0, cookie, identity, controlHandler: { execute }, log: SILENT_LOG }
  const endpoint = await PeerEndpoint.open(options)
  onTestFinished(() => endpoint.close())
  endpoint.control.listener = {
    onAsk(_from, _name, _payload, answer) {
      onRequest()
      answer(ok(Buffer.from('{}')))
    },
  }
  return endpoint
}

async function membership() {
  const now = newIdentity(SELF)
  const config = { nodeName: SELF, amqpListeners: [] }
  return new OwnMembership(membershipPorts({ config, interNode: await open(now), log: SILENT_LOG }), { now })
}

const ENTRY_POINTS = {
  async ctl(name) {
    const request = { command: 'status', arguments: [], options: {} }
    const { value: address } = await findNode(name)
    await executeControl({ address, cookie, clientName: 'ctl', request, timeoutMs: 30_000, onRow() {} })
  },
  'peer discovery': (name) =>
    probePeer({ cookie: new Cookie(cookie), encryption: 'required', self: SELF, ownPort: 1 }, name),
  join_cluster: async (name) => (await membership()).join(name, 'disc'),
  update_cluster_nodes: async (name) => (await membership()).updateContacts(name),
}

test.each(Object.entries(ENTRY_POINTS))('NAMED-1: %s sends its request only to the named node', async (_, send) => {
  let requests = 0
  const { port } = await open(newIdentity('production@127.0.0.1'), () => (requests += 1))

  await send(`staging@127.0.0.1:${port}`)
  expect(requests, 'with another name').toBe(0)

  await send(`production@127.0.0.1:${port}`)
  expect(requests, 'with its name').toBe(1)
})
