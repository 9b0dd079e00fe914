// Operator actions are forwarded in both directions between this checkout and the previous release.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withChannel } from '@warren/testkit/embedded'
import { LocalNode, localNodes, nodeNumber } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const WAIT_MS = 90_000
const TEST_MS = 300_000

test('each version runs the actions that the other forwards', { timeout: TEST_MS }, async (context) => {
  context.skip(
    !hasReleasedCommit(LAST_RELEASE.commit),
    `this clone lacks the released commit ${LAST_RELEASE.commit}: run git fetch --unshallow`,
  )
  const folder = mkdtempSync(join(tmpdir(), 'warren-mixed-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(2, folder)
  const released = new LocalNode({ ...nodeNumber(nodes, 1).options, programs: extractRelease(LAST_RELEASE.commit) })
  const current = nodeNumber(nodes, 2)
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  released.start()
  current.start()
  await Promise.all([released.ready(WAIT_MS), current.ready(WAIT_MS)])
  await current.join(released)

  for (const [caller, leader, queue] of [
    [released, current, 'on-current'],
    [current, released, 'on-released'],
  ] as const) {
    const ctl = async (...words: string[]): Promise<string> => {
      const { exitCode, stdout, stderr } = await caller.ctl('-q', ...words)
      expect({ words, exitCode, stderr }).toEqual({ words, exitCode: 0, stderr: '' })
      return stdout
    }
    await withChannel({ url: leader.uri }, async (channel) => {
      await channel.assertQueue(queue)
      for (const body of ['held', 'second', 'third'])
        channel.sendToQueue(queue, Buffer.from(body), { headers: { body } })
      await expect.poll(async () => (await channel.checkQueue(queue)).messageCount).toBe(3)
      await channel.get(queue)

      expect(await ctl('list_queues', 'name', 'leader', 'messages')).toContain(`${queue}\t${leader.options.name}\t3`)
      expect(await ctl('list_channels', 'messages_unacknowledged')).toMatch(/^1$/m)
      expect(await ctl('holders', queue)).toContain('guest')
      const page = await ctl('list_messages', queue, '--header', 'body=held', '--formatter', 'json')
      expect(JSON.parse(page)).toMatchObject([{ payload: 'held' }])
      const message = await ctl('show_message', queue, String(JSON.parse(page)[0].index))
      expect(JSON.parse(message)).toMatchObject({ payload: 'held', held_by: { user: 'guest' } })
      expect(await ctl('end_pauses', queue)).toMatch(/^0 messages/)
      await ctl('diagnosis', queue)
      await ctl('list_damaged_messages')
      expect(await ctl('cluster_status')).toContain(`Node: ${leader.options.name}, interface`)
      await ctl('move_messages', queue, '--delete', '--contains', 'second')
      await expect.poll(async () => (await channel.checkQueue(queue)).messageCount, { timeout: WAIT_MS }).toBe(1)
      expect(await ctl('list_jobs')).toContain(queue)
    })
  }

  // This checkout's ctl asks both nodes. A dry run on one version is confirmed on the other.
  for (const [asked, confirming] of [nodes, nodes.toReversed()]) {
    for (const queue of ['on-released', 'on-current']) {
      const name = `${queue}.${asked.name}`
      await withChannel({ url: (queue === 'on-released' ? released : current).uri }, async (channel) => {
        await channel.assertQueue(name)
        channel.sendToQueue(name, Buffer.from('counted'))
        await channel.waitForConfirms()
        const move = ['move_messages', name, '--delete']
        const effects = JSON.parse(await asked.mustCtl(...move, '--dry-run', '--formatter', 'json'))
        expect(effects).toMatchObject({ totals: { lost: 1 }, unknown: [] })

        channel.sendToQueue(name, Buffer.from('later'))
        await channel.waitForConfirms()
        await confirming.mustCtl(...move, '--wait', '--confirmation', effects.confirmation)
        expect(String((await channel.get(name)).content)).toBe('later')
      })
    }
  }

  await current.mustCtl('rebalance', 'all', '--repair')
})
