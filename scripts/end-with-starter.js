// Preloaded with `node --import`. It ends the program as SIGTERM does once the launcher process is gone. The launcher
// normally forwards signals, so killing it would otherwise leave an orphan that holds the ports.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

/** Each check wakes an idle node, whose own timer does so only four times a second. */
const LOOK_MS = 1000

if (isMainThread && process.execArgv.some((flag) => flag.endsWith('/end-with-starter.js'))) endWith(() => true)

/** Ends this process when the npm (npx, yarn, pnpm) that started it is gone. npm forwards only SIGINT and SIGTERM. */
export function endWithNpm() {
  if (process.env.npm_lifecycle_event === undefined || process.platform === 'win32') return
  const above = processAt(process.ppid) ?? processByPs(process.ppid)
  if (isPackageManager(above)) endWith(() => true)
  // Some shells stay between npm and their single command. A process that a script starts in the background keeps
  // running.
  else if (isShellThatWaits(above) && isPackageManager(processAt(above.parent))) {
    endWith(() => processAt(process.ppid)?.parent === above.parent)
  }
}

function endWith(isStillWaitedFor) {
  const starter = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === starter && isStillWaitedFor()) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, LOOK_MS)
  timer.unref()
}

function isShellThatWaits(found) {
  return found !== undefined && /sh\0-c\0/.test(found.command) && !/[^&>]&(?![&>])/.test(found.command)
}

function isPackageManager(found) {
  return found !== undefined && /(?:^|[/\0])(?:npm|npx|yarn|pnpm)(?:[\s\0.]|$|-cli)/.test(found.command)
}

/** Reads a process's details from /proc. Undefined if they are not available. */
function processAt(id) {
  try {
    const stat = readFileSync(`/proc/${id}/stat`, 'utf8')
    // The name in parentheses may contain spaces, but the fields after the last parenthesis do not.
    const [, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return { parent: Number(parent), command: readFileSync(`/proc/${id}/cmdline`, 'utf8') }
  } catch {
    return undefined
  }
}

/** For systems without /proc. Their shells exec a single command, so checking the parent is enough. */
function processByPs(id) {
  const { stdout } = spawnSync('ps', ['-o', 'command=', '-p', String(id)], { encoding: 'utf8' })
  return { parent: 0, command: stdout ?? '' }
}
