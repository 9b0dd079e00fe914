/**
 * `detach_copy` writes a new cookie and a request to a copied data directory, and the next start replaces the ids. It
 * contacts no node, because the name in the directory leads to the original.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorMessage, fail, ok, parseNodeName, type Result, withoutPort } from '@warren/kernel'
import {
  type BootIntent,
  COPY_COOKIE_FILE,
  copyIdOf,
  readBootIntent,
  readStoppedNode,
  type StoppedNode,
  type StoppedNodeError,
  writeBootIntent,
  writeForNode,
} from '@warren/node-files'
import { findCookie } from '../invocation/cookie.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'
import { inPairs } from './stopped-node.ts'

const COOKIE_BYTES = 16
const PORT_MAX = 65_535

/** Resolves to the exit code. */
export async function runDetachCopy(invocation: Invocation, run: CtlRun): Promise<number> {
  const outcome = await detach(invocation, run).catch((error: unknown) => fail(errorMessage(error)))
  if (outcome.ok) run.output.write(outcome.value)
  else run.output.writeError(`Error:\n${outcome.error}\n`)
  return outcome.ok ? 0 : EXIT_UNAVAILABLE
}

async function detach({ options, arguments: given }: Invocation, run: CtlRun): Promise<Result<string, string>> {
  const directory = resolve(run.stoppedNodes.workingDirectory, String(options['data-dir']))
  const node = await readStoppedNode(directory)
  if (!node.ok) return fail(directoryText(node.error, directory))
  const pending = await readBootIntent(directory)
  const names = given.length > 0 ? inPairs(given) : (pending.detach?.names ?? pending.rename)
  const problem = namesProblem(names, node.value)
  if (problem !== undefined) return fail(problem)
  const isAlone = options['alone'] === true
  if (isAlone && (node.value.role === 'ram' || node.value.lacksMetadata))
    return fail('this node stores no metadata, so it cannot run alone. Use the copy of a disc node')

  const source = options['new-cookie-file']
  const cookie =
    source === undefined
      ? ok(Buffer.from(randomBytes(COOKIE_BYTES).toString('hex')))
      : findCookie({ ...run, cookie: undefined, cookieFile: String(source), nodeCookieFile: undefined })
  if (!cookie.ok) return cookie
  const copyId = copyIdOf(cookie.value)
  const file = join(directory, COPY_COOKIE_FILE)
  const isUnchanged = existsSync(file) && readFileSync(file, 'utf8').trim() === cookie.value.toString()
  if (isUnchanged && pending.detach?.copyId !== copyId)
    return fail(
      `${source} has the same cookie as the copied data. Use the file that detach_copy has written on the first copy`,
    )

  // The request comes first, because it keeps the node from starting with any other cookie.
  const rename = names.map(([from, to]) => [from, withoutPort(to)] as const).filter(([from, to]) => from !== to)
  const newName = (name: string): string => rename.find(([from]) => from === name)?.[1] ?? name
  const forget = isAlone ? node.value.others.map((other) => newName(withoutPort(other))) : []
  await writeBootIntent(directory, { isForced: isAlone, forget, rename, detach: { copyId, names } })
  await writeForNode(directory, COPY_COOKIE_FILE, cookie.value)
  return ok(
    `The copy is detached from its cluster. Start it as ${newName(node.value.name)}, with the new cookie in ${file}\n` +
      "Its shovels and federation links stay stopped until 'ctl resume_links'.\n",
  )
}

function namesProblem(names: BootIntent['rename'], node: StoppedNode): string | undefined {
  const members = [node.name, ...node.others.map(withoutPort)]
  for (const [from, to] of names) {
    const port = Number(/:(\d+)$/.exec(to)?.[1] ?? 1)
    if (!parseNodeName(withoutPort(to)).ok || port < 1 || port > PORT_MAX) return `Unsupported node name: ${to}`
    // A copy that was renamed, and then refused, has the new names already.
    if (!members.includes(from) && !members.includes(withoutPort(to)))
      return `${from} is not a member. The members are ${members.join(', ')}`
    if (names.filter(([other]) => other === from || other === withoutPort(to)).length > 1)
      return `${from} or ${withoutPort(to)} occurs in more than one pair`
  }
  const renamed = members.map((name) => withoutPort(names.find(([from]) => from === name)?.[1] ?? name))
  const twice = renamed.find((name, at) => renamed.indexOf(name) !== at)
  return twice && `two members would have the name ${twice}`
}

function directoryText(error: StoppedNodeError, directory: string): string {
  switch (error.kind) {
    case 'notThere':
      return `${directory} contains no node data`
    case 'inUse':
      return `${directory} is in use by ${error.holder}. If that process uses the original directory, delete node.pid in the copy`
    case 'unreadable':
      return `${directory}: ${error.text}`
  }
}
