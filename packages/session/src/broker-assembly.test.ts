import { UNRESTRICTED } from '@warren/auth'
import { expect, test, vi } from 'vitest'
import { startBroker } from '../test-support/scripted-broker.ts'

test('the connections of an internal user share one cache of routes, and other users have their own', async () => {
  const { service, connect } = await startBroker()
  service.addUser('ann')

  const [first, second, other] = ['guest', 'guest', 'ann'].map((user) => connect().open(user).session.routes)

  expect(second === first).toBe(true)
  expect(other === first).toBe(false)
})

test('two logins of one backend user keep their own permissions', async () => {
  const answers = [true, false]
  const logIn = ({ user }, done) => {
    const isAllowed = answers.shift()
    done({ kind: 'accepted', name: user, tags: [], permissions: { ...UNRESTRICTED, mayAccess: () => isAllowed } })
  }
  const { connect, run } = await startBroker({ backends: [{ authn: 'internal', authz: [{ logIn }] }] })
  const [allowed, denied] = [connect().open(), connect().open()]
  run()

  allowed.publish()
  expect(run()).toEqual([])

  denied.publish()
  expect(run().at(-1)).toMatchObject({ kind: 'accessRefused' })
})

test.each([[true], [false]])(
  'a traced queue delivers its messages, and reports spans if the node has a sink: %s',
  async (hasSink) => {
    const spans = { take: vi.fn(), lost() {} }
    const { connect, declare, run } = await startBroker({ spans: hasSink ? spans : undefined })
    declare('traced', { 'x-trace-sampling-rate': 1 })
    const client = connect().open()
    client.subscribe('traced', { noAck: true })

    client.publish({ routingKey: 'traced' })

    expect(run()).toContain('delivered 1')
    expect(spans.take.mock.calls.length > 0).toBe(hasSink)
  },
)

test("a deleted vhost's source of work is not inherited by a new vhost of that name", async () => {
  const { broker, service } = await startBroker()
  const { scheduler } = broker.turn
  const source = scheduler.ofVhost('/')

  service.commit({ kind: 'deleteVhost', name: '/' })

  expect(scheduler.ofVhost('/')).not.toBe(source)
})
