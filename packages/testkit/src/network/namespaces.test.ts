/** Checks the commands only: programs and files are replaced, so these tests need no root and change no network. */
import childProcess from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Namespaces } from './namespaces.ts'

/** Above the largest process id of Linux. */
const DEAD_PID = 4_194_305

/** Creates two namespaces on a machine that has the `existing` ones. `commands` receives the lines for `ip`. */
async function create(existing: readonly string[] = []) {
  const commands: string[] = []
  vi.spyOn(childProcess, 'execFileSync').mockImplementation((_program, args) => {
    commands.push(args.join(' '))
    return ''
  })
  vi.spyOn(childProcess, 'execFile').mockImplementation((_program, args, _options, done) => {
    done(null)
    const end = (text: string) => {
      for (const line of text.trim().split('\n')) commands.push(args[0] === '-n' ? `${args[1]}: ${line}` : line)
    }
    return { stdin: { end } }
  })
  for (const name of ['mkdirSync', 'writeFileSync', 'rmSync']) vi.spyOn(fs, name).mockReturnValue(undefined)
  vi.spyOn(fs, 'existsSync').mockReturnValue(true)
  vi.spyOn(fs, 'readdirSync').mockImplementation((path) => (path === '/run/netns' ? existing : []))
  syncBuiltinESMExports()
  let namespaces: Namespaces | undefined
  onTestFinished(() => {
    namespaces?.remove()
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  namespaces = await Namespaces.create(2)
  return { namespaces, commands }
}

test('a cut direction only gets a hardware address that no node has (NETNS-1)', async () => {
  const { namespaces, commands } = await create()
  const used = commands.splice(0).flatMap((line) => /link set cluster address (\S+)/.exec(line)?.[1] ?? [])
  await namespaces.setLoss((from) => from === 1)
  const addresses = commands.map((line) => /neigh replace \S+ lladdr (\S+) dev cluster nud permanent$/.exec(line)?.[1])
  expect(addresses).toEqual([expect.any(String), used[0]])
  expect(used).not.toContain(addresses[0])
})

test.runIf(process.platform === 'linux')(
  'namespaces are named by process, and those of a dead one are removed (NETNS-2)',
  async () => {
    const { commands } = await create([`warren-${DEAD_PID}-1-hub`, `warren-${process.pid}-probe`, 'other'])
    expect(commands.filter((line) => line.startsWith('netns delete'))).toEqual([
      `netns delete warren-${DEAD_PID}-1-hub`,
    ])
    expect(commands.filter((line) => line.startsWith('netns add'))).toEqual(
      Array(3).fill(expect.stringContaining(`warren-${process.pid}-`)),
    )
  },
)
