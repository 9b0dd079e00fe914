// What RabbitMQ 3.10 wrote for the same words, but for the names of programs and nodes.
import { ok } from '@warren/kernel'
import type { Json } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import { captureRun } from '../../../test-support/captured-run.ts'

async function typed(words: string, value?: Json) {
  const { exitCode, out, err } = await captureRun({
    argv: [...words.split(' '), '--erlang-cookie', 'SECRET'],
    async executeControl({ onRow }) {
      onRow(null)
      return ok(value)
    },
  })
  return [exitCode, out, err.split('\nArguments given:')[0]]
}

test.each<[string, Json | undefined, string]>([
  ['set_vm_memory_high_watermark 0.5', undefined, 'Setting memory threshold on rabbit@hare to 0.5 ...\n'],
  [
    'set_vm_memory_high_watermark absolute 2GB',
    undefined,
    'Setting memory threshold on rabbit@hare to 2GB bytes ...\n',
  ],
  ['set_disk_free_limit 1GB', undefined, 'Setting disk free limit on rabbit@hare to 1GB bytes ...\n'],
  [
    'set_disk_free_limit mem_relative 1.2',
    undefined,
    'Setting disk free limit on rabbit@hare to 1.2 times the total RAM ...\n',
  ],
  ['set_log_level debug', undefined, 'Setting log level to "debug" ...\n'],
  ['force_gc', undefined, 'Will ask all processes on node rabbit@hare to schedule a full sweep GC\n'],
  [
    'server_version',
    { result: 'ok', value: '3.10.8' },
    'Asking node rabbit@hare for its RabbitMQ version...\n3.10.8\n',
  ],
  ['server_version -q', { result: 'ok', value: '3.10.8' }, '3.10.8\n'],
  ['server_version --formatter json', { result: 'ok', value: '3.10.8' }, '{"result":"ok","value":"3.10.8"}\n'],
  ['log_tail -N 3', { lines: ['a', 'b'] }, 'Last 3 log lines on node rabbit@hare ...\na\nb\n'],
  ['log_tail_stream -d 1', undefined, 'Streaming logs from node rabbit@hare for 1 seconds ...\n'],
  [
    'memory_breakdown --unit mb',
    { code: { bytes: 34_681_400, percentage: 26.55 }, binary: { bytes: 0, percentage: 0 } },
    'Reporting memory breakdown on node rabbit@hare...\ncode: 34.6814 mb (26.55%)\nbinary: 0.0 mb (0.0%)\n\n',
  ],
  [
    'check_certificate_expiration --within 4 --unit weeks',
    { message: 'No certificates are expiring within 4 weeks.' },
    'Checking certificate expiration on node rabbit@hare ...\nNo certificates are expiring within 4 weeks.\n',
  ],
  [
    'list_node_auth_attempt_stats',
    { attempts: [{ protocol: 'amqp091', auth_attempts: 12, auth_attempts_failed: 0, auth_attempts_succeeded: 12 }] },
    'Listing authentication\n attempts for node "rabbit@hare" ...\nprotocol\tauth_attempts\tauth_attempts_failed\tauth_attempts_succeeded\namqp091\t12\t0\t12\n',
  ],
  ['trace_on', undefined, 'Starting tracing for vhost "/" ...\nTrace enabled for vhost /\n'],
  ['set_vhost_tags / a b', undefined, 'Setting tags for virtual host "/" to [a, b] ...\n'],
  [
    'restart_vhost',
    undefined,
    "Trying to restart vhost '/' on node 'rabbit@hare' ...\nVhost '/' is already running on node 'rabbit@hare'\n",
  ],
])('%s', async (words, value, out) => {
  expect(await typed(words, value)).toEqual([0, out, ''])
})

test.each([
  [
    'set_vm_memory_high_watermark 1.5',
    65,
    'Error (argument validation): Bad argument: The threshold should be a fraction between 0.0 and 1.0',
  ],
  ['set_vm_memory_high_watermark abc', 65, 'Error (argument validation): Bad argument.'],
  ['set_vm_memory_high_watermark', 64, 'Error (argument validation): not enough arguments.'],
  ['set_disk_free_limit abc', 65, 'Error (argument validation): Bad argument.'],
  [
    'memory_breakdown --unit xx',
    64,
    `Error (argument validation): "unit 'xx' is not supported. Please use one of: bytes, mb, mib, gb, gib, tb, tib"`,
  ],
  [
    'check_certificate_expiration --within 4 --unit foo',
    64,
    `Error (argument validation): "unit 'foo' is not supported. Please use one of: days, weeks, months, years"`,
  ],
])('%s is refused', async (words, exitCode, err) => {
  expect(await typed(words)).toEqual([exitCode, '', err])
})
