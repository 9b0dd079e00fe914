// The definitions of a fixture that hold no messages.
import { UNICODE_VHOST } from '../stored-queues.ts'
import type { Recording } from './recording.ts'

export async function recordAccess(recording: Recording): Promise<void> {
  const all = { configure: '.*', write: '.*', read: '.*' }
  await recording.define('vhosts', ['vhosts', UNICODE_VHOST], { name: UNICODE_VHOST })
  const inUnicode = { vhost: UNICODE_VHOST, user: 'guest', ...all }
  await recording.define('permissions', ['permissions', UNICODE_VHOST, 'guest'], inUnicode)

  // The log also holds a password that was replaced, and a user that was deleted.
  await recording.api('PUT', ['users', 'alice'], { password: 'replaced', tags: '' })
  await recording.api('PUT', ['users', 'alice'], { password: 'wonderland', tags: 'management' })
  await recording.api('PUT', ['users', 'deleted'], { password: 'deleted', tags: 'administrator' })
  await recording.api('DELETE', ['users', 'deleted'])
  recording.note('users', { name: 'alice', tags: ['management'] })
  recording.manifest.passwords['alice'] = 'wonderland'

  const alice = { vhost: '/', user: 'alice' }
  await recording.define('permissions', ['permissions', '/', 'alice'], { ...alice, ...all, configure: '^alice\\.' })
  const topic = { ...alice, exchange: 'amq.topic', write: '^a', read: '^b' }
  await recording.define('topic_permissions', ['topic-permissions', '/', 'alice'], topic)
}

export async function recordParameters(recording: Recording): Promise<void> {
  await recording.policy('limits', '^limited', { 'max-length': 10 }, 3)
  const cap = { vhost: '/', name: 'cap', pattern: '^plain$', definition: { 'max-length': 1_000_000 }, priority: 0 }
  await recording.define('operator_policies', ['operator-policies', '/', 'cap'], cap)

  if (recording.has('parameters')) {
    await recording.define('global_parameters', ['global-parameters', 'owner'], { name: 'owner', value: { team: 'a' } })
    await recording.api('PUT', ['vhost-limits', UNICODE_VHOST, 'max-queues'], { value: 100 })
    const limits = { vhost: UNICODE_VHOST, component: 'vhost-limits', name: 'limits', value: { 'max-queues': 100 } }
    recording.note('parameters', limits)
  }
  // No policy names this upstream, so it has no link.
  if (recording.has('federation')) await recording.parameter('federation-upstream', 'unused', { uri: 'amqp://' })
}

export async function recordExchanges(recording: Recording): Promise<void> {
  await recording.exchange('unrouted', 'fanout')
  await recording.exchange('by-headers', 'headers', { 'alternate-exchange': 'unrouted' })
  const toExchange = { destination_type: 'exchange', arguments: { 'x-match': 'any', a: 1 } }
  await recording.bind('by-headers', 'unrouted', 'größe', toExchange)

  if (recording.has('exchange_types')) {
    await recording.exchange('hashing', 'x-consistent-hash')
    await recording.exchange('random', 'x-random')
    await recording.bind('hashing', 'unrouted', '10', { destination_type: 'exchange' })
  }
}
