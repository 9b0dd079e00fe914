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

const loginCheck = (user: string, literal: string): string =>
  `rabbit_access_control:check_user_pass_login(list_to_binary("${user}"), list_to_binary("${literal}")).`

test.each([
  ['a good password.', 'a good password.'],
  ['"), halt(), ("\\', String.raw`\"), halt(), (\"\\`],
  ['a\tb A!', String.raw`a\tb\s\101\x21`],
  ['grüße', 'grüße'],
])("Puppet's check accepts the password %j, and prints no password", async (password, literal) => {
  await run(node, 'add_user', ['dan', password])
  await run(node, 'set_user_tags', ['dan', 'monitoring'])
  expect(await evaluated(loginCheck('dan', literal))).toEqual({ term: '{ok,{user,<<"dan">>,[monitoring],[]}}' })
})

test.each([
  ['dan', 'agoodpassword'],
  ['dan', ''],
  ['nobody', 'a good password'],
])("Puppet's check refuses %s with %j", async (user, password) => {
  await run(node, 'add_user', ['dan', 'a good password'])
  const term = `{refused,<<"${user}">>,"user '~ts' - invalid credentials",[<<"${user}">>]}`
  expect(await evaluated(loginCheck(user, password))).toEqual({ term })
})

test.each([
  ['a quote that is not escaped', loginCheck('dan', 'sec"ret')],
  ['a second expression', `${loginCheck('dan', 'secret').slice(0, -1)}, halt().`],
  ['a very long literal', loginCheck('dan', 'secret'.repeat(500_000))],
])('a login check with %s is not evaluated, and not repeated in the error', async (_, expression) => {
  expect(await evaluated(expression)).toEqual([
    65,
    'Error:\nWarren does not evaluate Erlang. See authenticate_user, add_user, change_password and set_user_tags.',
  ])
})

test.each([
  [2, 'true', 'ok'],
  [3, 'false', 'error'],
])('with two members and the target size %i, the probe prints %s', async (targetClusterSize, term, kind) => {
  node.facts = { targetClusterSize }
  expect(await evaluated('rabbit_nodes:reached_target_cluster_size().')).toEqual({ term })
  expect((await run(node, 'has_reached_target_cluster_size', [])).reply.kind).toBe(kind)
})
