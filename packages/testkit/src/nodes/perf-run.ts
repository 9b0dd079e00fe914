// Runs warren-perf in its own process and returns its summary.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { programFile } from './programs.ts'

/** The fields of the last `--json` line that are compared. */
interface PerfSummary {
  readonly deliverRate: number
  readonly confirmRate: number
  readonly confirmLatencyMs: Readonly<Record<'p50' | 'p99' | 'p999' | 'max', number>> | null
  readonly deliverLatencyMs: PerfSummary['confirmLatencyMs']
  readonly coreShare: number
  readonly totals: { readonly delivered: number; readonly confirmed: number }
}

/** The fields of a `--json` line that is printed every second. */
interface PerfSecond {
  readonly kind: string
  /** The time since the load began. */
  readonly timeSeconds: number
  readonly deliverRate: number
}

interface PerfRun {
  /** Rejects if the run fails, even after partial results. */
  readonly done: Promise<PerfSummary>
  /** Resolves once the load has run for a second, or has ended. */
  readonly started: Promise<unknown>
  readonly processId: number | undefined
  /** Resolves with the deliveries per second at the next report, or with undefined if the run ends first. */
  nextRate(): Promise<number | undefined>
  /** Calls `listener` at each report with the number of deliveries so far. */
  onReport(listener: (delivered: number) => void): void
  /** Ends a run that has no time or message limit. */
  stop(): void
}

/** `authority` is the file of the CA certificate for `amqps`. */
export function runPerf(flags: readonly string[], authority?: string): PerfRun {
  const env = authority === undefined ? process.env : { ...process.env, NODE_EXTRA_CA_CERTS: authority }
  const args = [programFile('warren-perf'), '--json', ...flags]
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString()
  })
  const done = new Promise<PerfSummary>((settle, reject) => {
    child.once('close', (code) => {
      const last = output.trimEnd().split('\n').at(-1) ?? ''
      if (code === 0 && last.includes('"summary"')) settle(JSON.parse(last) as PerfSummary)
      else reject(new Error(`warren-perf ended with ${code}: ${output.slice(-500)}`))
    })
  })
  const started = Promise.race([once(child.stdout, 'data'), once(child, 'close')])
  const nextRate = async (): Promise<number | undefined> => {
    await Promise.race([once(child.stdout, 'data'), done])
    const report = JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as PerfSecond
    return report.kind === 'second' ? report.deliverRate : undefined
  }
  const onReport = (listener: (delivered: number) => void): void => {
    let [delivered, lastSeconds] = [0, 0]
    createInterface(child.stdout).on('line', (line) => {
      const { kind, timeSeconds, deliverRate } = JSON.parse(line) as PerfSecond
      if (kind !== 'second') return
      delivered += deliverRate * (timeSeconds - lastSeconds)
      lastSeconds = timeSeconds
      listener(delivered)
    })
  }
  return { done, started, nextRate, onReport, processId: child.pid, stop: () => child.kill('SIGINT') }
}
