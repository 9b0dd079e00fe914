// A program in a framework's own language, run beside the test: what it prints is what the test sees of it.
import { type ChildProcess, spawn } from 'node:child_process'

const WAIT_MS = 90_000

export interface ProgramOptions {
  readonly cwd: string
  readonly env?: Readonly<Record<string, string>>
}

/** They end with this process. */
const running = new Set<Program>()
process.on('exit', () => {
  for (const program of running) program.kill()
})

export class Program {
  readonly #child: ChildProcess
  readonly #exit: Promise<number>
  #output = ''
  #errors = ''
  #wake: () => void = () => {}

  constructor(command: readonly string[], options: ProgramOptions) {
    const [file = '', ...args] = command
    // A group of its own: Celery's workers are several processes.
    this.#child = spawn(file, args, {
      cwd: options.cwd,
      env: { ...process.env, PYTHONDONTWRITEBYTECODE: '1', ...options.env },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    running.add(this)
    this.#child.stdout?.on('data', (chunk: Buffer) => {
      this.#output += chunk.toString()
      this.#wake()
    })
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#errors += chunk.toString()
      this.#wake()
    })
    this.#exit = new Promise((resolve) => {
      this.#child.once('error', () => resolve(127))
      this.#child.once('close', (code) => {
        running.delete(this)
        resolve(code ?? 1)
        this.#wake()
      })
    })
  }

  get isRunning(): boolean {
    return running.has(this)
  }

  get lines(): readonly string[] {
    return this.#output.split('\n').slice(0, -1)
  }

  /** Resolves once it has printed `text`, on either stream; fails with what it printed when it ends before, or never does. */
  async said(text: string): Promise<void> {
    let isLate = false
    const deadline = setTimeout(() => {
      isLate = true
      this.#wake()
    }, WAIT_MS)
    while (!this.#output.includes(text) && !this.#errors.includes(text)) {
      if (isLate || !running.has(this)) throw new Error(`never said '${text}':\n${this.tail()}`)
      await new Promise<void>((wake) => {
        this.#wake = wake
      })
    }
    clearTimeout(deadline)
  }

  /** What it printed, line by line, once it has ended well. */
  async ended(): Promise<readonly string[]> {
    const deadline = setTimeout(() => this.kill(), WAIT_MS)
    const code = await this.#exit
    clearTimeout(deadline)
    if (code !== 0) throw new Error(`ended with ${code}:\n${this.tail()}`)
    return this.lines
  }

  /** It and all that it started, at once. */
  kill(): void {
    const { pid } = this.#child
    if (pid === undefined || !running.has(this)) return
    try {
      process.kill(-pid, 'SIGKILL')
    } catch {
      // It has just ended.
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill()
    await this.#exit
  }

  /** The end of its output and of its errors. */
  tail(): string {
    return `${this.#output.slice(-3000)}\n${this.#errors.slice(-3000)}`
  }
}
