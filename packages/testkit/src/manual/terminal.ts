/** Types the code blocks of a manual page into shells, and compares their output with the page. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import type { CodeBlock } from '../markdown/index.ts'
import { until } from '../nodes/index.ts'
import { missingLine } from './shown-output.ts'

const COMMAND_MS = 90_000
const PROMPT = '$ '
/** Marks a code block whose command keeps running while the next example runs in another terminal. */
const GOES_ON = 'goes on'

/** Starts a script as the leader of a new process group, with pipes for its output. */
export type Shell = (script: string) => ChildProcess

interface Command {
  readonly text: string
  readonly line: number
  /** The output that the page shows. A `sh` block shows none, and may print anything. */
  readonly shown: readonly string[] | undefined
}

interface Started extends Command {
  readonly child: ChildProcess
  printed: string
}

export class Terminal {
  /** The commands that keep running while later examples run. */
  readonly #background: Started[] = []

  /** Runs the block in one shell after the other. Fails if a command fails or its output differs from the manual. */
  async run(block: CodeBlock, shells: readonly Shell[]): Promise<void> {
    const goesOn = block.remark.includes(GOES_ON)
    for (const shell of shells) {
      for (const command of commandsOf(block)) {
        const started = start(command, shell)
        if (goesOn) await this.#leaveRunning(started)
        else await awaitEnd(started)
      }
    }
    if (!goesOn) await this.#awaitOutput()
  }

  close(): void {
    for (const { child } of this.#background) end(child)
  }

  async #leaveRunning(started: Started): Promise<void> {
    this.#background.push(started)
    const { child, shown = [], line, text } = started
    const first = shown.find((each) => each !== '...') ?? ''
    const hasBegun = (): boolean => missingLine(['...', first, '...'], started.printed) === undefined
    await until(`line ${line} prints: ${first}`, () => child.exitCode !== null || hasBegun(), COMMAND_MS)
    if (child.exitCode !== null) throw new Error(`line ${line}: ${text} has ended:\n${started.printed}`)
  }

  /** Waits until the running commands have printed the output that the manual shows. A later example may cause it. */
  async #awaitOutput(): Promise<void> {
    for (const started of this.#background) {
      const { shown = [], line } = started
      const isComplete = (): boolean => missingLine(shown, started.printed) === undefined
      await until(`line ${line}: ${shown.join(' / ')}`, isComplete, COMMAND_MS).catch((error: unknown) => {
        throw new Error(`${String(error)}; it printed: ${started.printed}`)
      })
    }
  }
}

function commandsOf({ language, line, lines }: CodeBlock): readonly Command[] {
  if (language !== 'console') return [{ text: lines.join('\n'), line, shown: undefined }]
  const starts = lines.flatMap((text, at) => (text.startsWith(PROMPT) ? [at] : []))
  return starts.map((at, index) => ({
    text: (lines[at] ?? '').slice(PROMPT.length),
    line: line + at,
    shown: lines.slice(at + 1, starts[index + 1]),
  }))
}

function start(command: Command, shell: Shell): Started {
  const started: Started = { ...command, child: shell(command.text), printed: '' }
  for (const stream of [started.child.stdout, started.child.stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      started.printed += chunk
    })
  }
  return started
}

async function awaitEnd(started: Started): Promise<void> {
  const { child, shown, line, text } = started
  const late = setTimeout(() => end(child), COMMAND_MS)
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  clearTimeout(late)
  const missing = shown === undefined ? undefined : missingLine(shown, started.printed)
  // A command that fails in the manual must fail here too.
  const shallFail = shown?.some((each) => /^Error\b/.test(each)) === true
  if (missing === undefined && (code !== 0) === shallFail) return
  const problem = missing === undefined ? `ended with ${code ?? signal}` : `did not print: ${missing}`
  throw new Error(`line ${line}: ${text}\n${problem}\nIt printed:\n${started.printed}`)
}

/** Ends the process and its children. */
function end({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}
