import { expect, test, vi } from 'vitest'
import { tune } from '../../test-support/peers/basic-peer.ts'
import { PeerNetwork, track } from '../../test-support/peers/peer-network.ts'

const ADDRESSES = ['amqp://a', 'amqp://b', 'amqp://c']

test('each address is tried once from a random position on, and the last error is reported', async () => {
  const network = new PeerNetwork({ 'connection.start-ok': () => tune(100) })
  vi.spyOn(network.parts.random, 'below').mockReturnValue(1)
  const opening = track(network.connections.connect(ADDRESSES))
  await network.pass()

  expect(network.basic.map(({ address }) => address.host)).toEqual(['b', 'c', 'a'])
  expect(opening.state).toContain('frame_max of 100')
  expect(network.openCount).toBe(0)
})

test('an invalid address is reported', async () => {
  await expect(new PeerNetwork().connections.connect(['nonsense'])).rejects.toThrow('not a valid URI')
})

test('a close cancels the current attempt, and no other address is tried', async () => {
  const network = new PeerNetwork()
  const opening = track(network.connections.connect(ADDRESSES))
  network.connections.close()
  await network.pass()

  expect(opening.state).toBe('connection attempt cancelled')
  expect(network.basic).toHaveLength(1)
})

test('a probe does not take the configured container id', async () => {
  const network = new PeerNetwork()
  await network.complete(network.connections.connectAmqp10(['amqp://a?container_id=mine'], 'probe'))
  expect(network.amqp10[0].received('open')[0].containerId).toMatch(/^test /)
})
