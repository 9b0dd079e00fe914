import { beforeEach, expect, test } from 'vitest'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

let node: FakeNode
beforeEach(() => {
  node = new FakeNode()
})

async function typed(command: string, ...args: string[]) {
  const { reply } = await run(node, command, args)
  return reply.kind === 'ok' ? node.settings.changes.splice(0) : [reply.exitCode, reply.text]
}

test('the watermark of memory is a part of the machine, or an amount', async () => {
  expect(await typed('set_vm_memory_high_watermark', '0.5')).toEqual([['memory', { kind: 'relative', factor: 0.5 }]])
  expect(await typed('set_vm_memory_high_watermark', 'absolute', '2GB')).toEqual([
    ['memory', { kind: 'absolute', bytes: 2e9 }],
  ])
  expect(await typed('set_vm_memory_high_watermark', '1.5')).toEqual([
    65,
    expect.stringContaining('between 0.0 and 1.0'),
  ])
  expect(await typed('set_vm_memory_high_watermark', 'absolute', 'much')).toEqual([65, expect.any(String)])
  expect(await typed('set_vm_memory_high_watermark', 'absolute')).toEqual([65, expect.any(String)])
})

test('the limit of the disk is an amount, or a multiple of the memory', async () => {
  expect(await typed('set_disk_free_limit', '50MB')).toEqual([['disk', { kind: 'absolute', bytes: 5e7 }]])
  expect(await typed('set_disk_free_limit', 'mem_relative', '1.2')).toEqual([
    ['disk', { kind: 'relative', factor: 1.2 }],
  ])
  expect(await typed('set_disk_free_limit', '1.2')).toEqual([65, expect.any(String)])
})

test("the log has RabbitMQ's levels", async () => {
  expect(await typed('set_log_level', 'warning')).toEqual([['log', 'warn']])
  expect(await typed('set_log_level', 'none')).toEqual([['log', 'silent']])
  expect(await typed('set_log_level', 'toString')).toEqual([
    69,
    expect.stringContaining('level toString is not supported'),
  ])
})

test('suspended listeners are resumed', async () => {
  await run(node, 'suspend_listeners')
  expect(node.running.isSuspended).toBe(true)
  await run(node, 'resume_listeners')
  expect(node.running.isSuspended).toBe(false)
})

test('the log is told from its end, and while it is written', async () => {
  for (const line of ['one', 'two', 'three']) node.settings.write(line)
  expect((await run(node, 'log_tail', [], { options: { number: 2 } })).reply).toMatchObject({
    value: { lines: ['two', 'three'] },
  })
  const streamed = run(node, 'log_tail_stream', [], { options: { duration: 0.01 } })
  node.settings.write('four')
  expect((await streamed).rows).toEqual([{ line: 'four' }])
  expect(node.settings.listenerCount).toBe(0)
})
