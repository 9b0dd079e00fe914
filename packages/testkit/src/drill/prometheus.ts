// A real Prometheus on loopback that evaluates the shipped alert rules, with each minute as a second.
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ALERTS } from '../manual/index.ts'
import { freePort, until } from '../nodes/index.ts'

const SPEED = 60
/** Also the scrape timeout, which cannot be longer. A node on a busy machine needs that long to respond. */
const INTERVAL = '2s'
/** Five scrapes. With less, one slow scrape would fire an alert or leave a range without a rate. */
const SECONDS_MIN = 10
const UNIT_SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3600 }

export interface PromSample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

interface QueryResponse {
  readonly data: { readonly result: readonly { metric: PromSample['labels']; value: readonly [number, string] }[] }
}

/** Changes only durations: `for`, the ranges of selectors, and the multiples of 60, 3600 and 86400 seconds. */
export function scaledRules(rules: string): string {
  const scaled = (count: string, unit: string): string =>
    `${Math.max(SECONDS_MIN, (Number(count) * (UNIT_SECONDS[unit] ?? 0)) / SPEED)}s`
  return rules
    .replace(/(?<=\bfor: |\[)(\d+)([mh])\b/g, (_, count: string, unit: string) => scaled(count, unit))
    .replace(/(?<= \* )(?:60|3600|86400)\b/g, (seconds) => String(Number(seconds) / SPEED))
}

export class Prometheus {
  readonly #process: ChildProcess
  readonly #address: string
  readonly #kill = (): void => void this.#process.kill('SIGKILL')

  constructor(folder: string, address: string) {
    const flags = [`--config.file=${join(folder, 'prometheus.yml')}`, `--storage.tsdb.path=${join(folder, 'tsdb')}`]
    this.#address = address
    this.#process = spawn('prometheus', [...flags, `--web.listen-address=${address}`, '--log.level=error'], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    process.once('exit', this.#kill)
  }

  /** Resolves once it has scraped every port. */
  static async start(folder: string, metricsPorts: readonly number[]): Promise<Prometheus> {
    const rules = join(folder, 'rules.yml')
    writeFileSync(rules, scaledRules(readFileSync(ALERTS, 'utf8')))
    const config = {
      global: { scrape_interval: INTERVAL, evaluation_interval: INTERVAL },
      rule_files: [rules],
      scrape_configs: [{ job_name: 'warren', static_configs: [{ targets: metricsPorts.map(instanceOf) }] }],
    }
    writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config)) // JSON is YAML.
    const started = new Prometheus(folder, instanceOf(await freePort()))
    const isScraping = async (): Promise<boolean> => (await started.query('up == 1')).length === metricsPorts.length
    await until('Prometheus scrapes every node', isScraping, 60_000)
    return started
  }

  async query(expression: string): Promise<readonly PromSample[]> {
    const url = `http://${this.#address}/api/v1/query?query=${encodeURIComponent(expression)}`
    const { data } = (await (await fetch(url, { signal: AbortSignal.timeout(10_000) })).json()) as QueryResponse
    return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }))
  }

  /** The names of the alerts that fire now, or that have fired since `sinceMs`. */
  async firing(sinceMs?: number): Promise<readonly string[]> {
    const selector = 'ALERTS{alertstate="firing"}'
    const range = sinceMs === undefined ? '' : `[${Math.max(1, Date.now() - sinceMs)}ms]`
    const samples = await this.query(range === '' ? selector : `count_over_time(${selector}${range})`)
    return [...new Set(samples.map(({ labels }) => labels['alertname'] ?? ''))].sort()
  }

  async stop(): Promise<void> {
    process.off('exit', this.#kill)
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return
    const exited = new Promise((resolve) => this.#process.once('exit', resolve))
    this.#kill()
    await exited
  }
}

function instanceOf(port: number): string {
  return `127.0.0.1:${port}`
}
