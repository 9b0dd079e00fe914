import { expect, test } from 'vitest'
import { completions } from './completions.ts'

const NODES = ['rabbit1@localhost', 'rabbit2@localhost']
function after(line: string): string {
  return completions(line.split(' '), NODES).join(' ')
}

test('commands, options, columns and nodes are completed where they belong', () => {
  expect(after('ctl list_q')).toBe('list_queues')
  expect(after('rabbitmqctl -n rabbit1@localhost list_con')).toBe('list_connections list_consumers')
  expect(after('ctl --node ')).toBe(NODES.join(' '))
  expect(after('ctl list_queues --off')).toBe('--offline')
  expect(after('ctl list_queues name messages_r')).toBe('messages_ram messages_ready messages_ready_ram')
  expect(after('rabbitmq-plugins ena')).toBe('enable')
  expect(after('ctl rabbitmq-plugins is_')).toBe('is_enabled')
  expect(after('ctl --formatter j')).toBe('json json_stream')
  expect(after('ctl -p ')).toBe('')
})
