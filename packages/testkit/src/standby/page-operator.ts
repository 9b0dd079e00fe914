// The operator of the standby drill, who knows only the commands and settings of the manual's page.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { missingLine } from '../manual/index.ts'
import { readMarkdown } from '../markdown/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { WAIT_MS } from './drill-load.ts'

const PAGE = join(import.meta.dirname, '../../../docs/standby-site.md')
/** The drill runs the blocks whose fence names a machine of either site. */
const ON_A_SITE = /^on (?:east|west)-/
const PROMPT = '$ '
/** ctl's exit code for a refusal. */
const REFUSED = 69

export class PageOperator {
  readonly #blocks = readMarkdown(readFileSync(PAGE, 'utf8')).blocks
  /** The page's command lines, each with the output that the page shows. */
  readonly #commands = new Map<string, readonly string[]>()
  readonly #typed = new Set<string>()
  readonly #hosts: Readonly<Record<string, string>>
  readonly #log: (line: string) => void

  /** `hosts` maps the page's host names to those of the drill. */
  constructor(hosts: Readonly<Record<string, string>>, log: (line: string) => void) {
    this.#hosts = hosts
    this.#log = log
    for (const { language, lines } of this.#blocks.filter(({ remark }) => ON_A_SITE.test(remark))) {
      if (language === 'console') this.#commands.set(lines[0]?.slice(PROMPT.length) ?? '', lines.slice(1))
      else for (const line of lines) this.#commands.set(line, [])
    }
  }

  /** The lines for the configuration file of a standby node. */
  get settings(): readonly string[] {
    return this.#blocks.find(({ language }) => language === 'ini')?.lines ?? []
  }

  /** The page's commands that the drill has not run. */
  get untyped(): readonly string[] {
    return [...this.#commands.keys()].filter((command) => !this.#typed.has(command))
  }

  /** Runs a command that must succeed. Resolves to its output. */
  async type(node: LocalNode, command: string): Promise<string> {
    this.#log(`${node.name}: ${command}`)
    return await node.mustCtl(...this.#argumentsOf(command))
  }

  /** Runs a command that must be refused. Resolves to the error. */
  async typeRefused(node: LocalNode, command: string): Promise<string> {
    this.#log(`${node.name}: ${command}`)
    const { exitCode, stdout, stderr } = await node.ctl(...this.#argumentsOf(command))
    assert.equal(exitCode, REFUSED, `${command} is refused: ${stdout}${stderr}`)
    return stderr
  }

  /** Repeats a command until it succeeds with an output, including warnings, that `isFinal` accepts. */
  async repeat(node: LocalNode, command: string, isFinal: (output: string) => boolean = () => true): Promise<string> {
    this.#log(`${node.name}: ${command}`)
    const args = this.#argumentsOf(command)
    let output = ''
    const isDone = async (): Promise<boolean> => {
      const { exitCode, stdout, stderr } = await node.ctl(...args)
      output = stdout + stderr
      return exitCode === 0 && isFinal(output)
    }
    await until(command, isDone, WAIT_MS).catch((cause: unknown) => {
      throw new Error(`${command} still prints:\n${output}`, { cause })
    })
    return output
  }

  /** Fails unless `output` has the lines that the page shows for `command`. The lines that `varies` matches may differ. */
  checkOutput(command: string, output: string, varies: RegExp): void {
    const shown = (this.#commands.get(command) ?? []).filter((line) => !varies.test(line))
    const expected = shown.flatMap((line) => ['...', this.#withHosts(line)])
    assert.equal(missingLine([...expected, '...'], output), undefined, `${command} printed:\n${output}`)
  }

  #argumentsOf(command: string): readonly string[] {
    assert(this.#commands.has(command), `the page has the command: ${command}`)
    this.#typed.add(command)
    return this.#withHosts(command).split(' ').slice(1)
  }

  #withHosts(text: string): string {
    return text.replace(/(?<=@)[\w-]+/g, (host) => this.#hosts[host] ?? host)
  }
}
