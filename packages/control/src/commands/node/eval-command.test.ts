import { beforeEach, expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

let node: FakeNode
beforeEach(() => {
  node = new FakeNode()
  foundCluster(node)
})

async function evaluated(expression: string) {
  const { reply } = await run(node, 'eval', [expression])
  return reply.kind === 'ok' ? reply.value : [reply.exitCode, reply.text]
}

test.each([
  ['node().', 'rabbit@a'],
  ['nodes().', '[rabbit@b]'],
  ['rabbit_mnesia:cluster_nodes(running).', '[rabbit@a,rabbit@b]'],
  ['length( rabbit_nodes:list_running() ).', '2'],
  ['rabbit:is_running().', 'true'],
  ['ssl:clear_pem_cache().', 'ok'],
  ['application:get_env(rabbit, heartbeat).', '{ok,60}'],
  ['application:get_env(rabbit, toString).', 'undefined'],
])('%s is %s', async (expression, term) => {
  expect(await evaluated(expression)).toEqual({ term })
})

test("the health check of Docker's image passes unless there is an alarm", async () => {
  const check = `
    { true, rabbit_app_booted_and_running } = { rabbit:is_booted(node()), rabbit_app_booted_and_running },
    { [], no_alarms } = { rabbit:alarms(), no_alarms },
    [] /= rabbit_networking:active_listeners(),
    rabbitmq_node_is_healthy.
  `
  expect(await evaluated(check)).toEqual({ term: 'rabbitmq_node_is_healthy' })
  node.facts = { alarms: ['memory'] }
  expect(await evaluated(check)).toEqual([69, expect.stringContaining('memory')])
})

test('for any other expression there is advice', async () => {
  expect(await evaluated('application:set_env(rabbit, consumer_timeout, 36000000).')).toEqual([
    65,
    'Error:\nWarren does not evaluate Erlang. The policy key consumer-timeout takes effect immediately: see set_policy.',
  ])
  expect(await evaluated('constructor')).toEqual([65, expect.stringContaining("See 'ctl help'")])
})
