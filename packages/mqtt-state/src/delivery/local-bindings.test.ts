import { expect, test, vi } from 'vitest'
import { FakeNode, SPACE } from '../../test-support/fake-node.ts'
import { LocalBindings } from './local-bindings.ts'

function open() {
  const node = new FakeNode()
  const stopRestores = vi.fn()
  node.broker.metadata.onRestored = () => stopRestores
  const declaration = {
    vhost: '/',
    name: 'hub',
    exclusive: true,
    connection: 'c',
    arguments: [],
    leader: 'a',
    mirrors: [],
  }
  return { node, stopRestores, local: new LocalBindings(node.broker, SPACE, declaration, { consumerTag: 'mqtt' }) }
}

test('local filters form a set', () => {
  const { local } = open()

  local.add('a')
  local.add('a')
  local.delete('unknown')
  expect(local.isEmpty).toBe(false)

  local.delete('a')
  expect(local.has('a')).toBe(false)
  expect(local.isEmpty).toBe(true)
})

test('the first filter starts the consumer, and invalidates cached routes', () => {
  const { node, local } = open()
  const changed = vi.spyOn(node.broker.directory, 'changed')

  local.add('a')

  expect(node.consumers).toMatchObject([{ name: 'hub', consumerTag: 'mqtt' }])
  expect(changed).toHaveBeenCalled()
})

test("closing removes the metadata listener, and leaves the hub's own queue open", () => {
  const { node, local, stopRestores } = open()
  local.useQueue(node.declare('hub'))
  local.add('a')

  local.close()

  expect(stopRestores).toHaveBeenCalled()
  expect(node.broker.directory.closeUnlisted).not.toHaveBeenCalled()
})
