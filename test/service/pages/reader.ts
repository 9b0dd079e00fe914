// Follows a page of the manual on machines, block by block, and notices a block that was left out.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type Example, examplesOf, MANUAL, Terminal } from '@warren/testkit/manual'
import type { Machine } from '../machine.ts'

export interface Typing {
  /** Replaces text in the blocks, such as a comment that tells the reader to do something. Each text must occur. */
  readonly replace?: Readonly<Record<string, string>>
  /** The standard input of each command. */
  readonly input?: string
}

export class Reader {
  /** A block runs on the first of these machines, unless its fence says `on HOST` or `on each machine`. */
  machines: readonly Machine[] = []
  readonly #page: string
  readonly #remaining: Example[]
  readonly #terminal = new Terminal()

  private constructor(page: string, examples: readonly Example[]) {
    this.#page = page
    this.#remaining = [...examples]
  }

  /** Fails unless `play` types every block of the page, or of its `sections`. */
  static async follow(
    page: string,
    sections: readonly string[] | undefined,
    play: (reader: Reader) => Promise<void>,
  ): Promise<void> {
    const examples = examplesOf(join(MANUAL, page)).filter(({ section }) => sections?.includes(section) ?? true)
    const reader = new Reader(page, examples)
    try {
      await play(reader)
    } finally {
      reader.#terminal.close()
    }
    const skipped = reader.#remaining.map(({ line }) => `${page}:${line}`)
    assert.deepEqual(skipped, [], 'blocks that were not typed')
  }

  /** Types the next blocks, by default all that remain. */
  async type(count = this.#remaining.length, { replace = {}, input = '' }: Typing = {}): Promise<void> {
    assert(this.#remaining.length >= Math.max(count, 1), `${this.#page} has too few blocks left`)
    const blocks = this.#remaining.splice(0, count)
    for (const text of Object.keys(replace))
      assert(
        blocks.some(({ lines }) => lines.join('\n').includes(text)),
        `${this.#page} has no '${text}'`,
      )

    for (const block of blocks) {
      let text = block.lines.join('\n')
      for (const [shown, typed] of Object.entries(replace)) text = text.replaceAll(shown, () => typed)
      const shells = this.#machinesOf(block).map((machine) => (script: string) => machine.start(script, input))
      await this.#terminal.run({ ...block, lines: text.split('\n') }, shells).catch((error: Error) => {
        throw new Error(`${this.#page}, ${error.message}`)
      })
    }
  }

  /** Types the blocks that precede the first one with `text`. */
  async typeUpTo(text: string): Promise<void> {
    const count = this.#remaining.findIndex(({ lines }) => lines.join('\n').includes(text))
    assert(count >= 0, `${this.#page} has no further block with '${text}'`)
    if (count > 0) await this.type(count)
  }

  #machinesOf({ remark, line }: Example): readonly Machine[] {
    if (remark.includes('on each machine')) return this.machines
    const hosts = remark.match(/\b[a-z]+-\d\b/g) ?? [this.machines[0]?.host]
    return hosts.map((host) => {
      const machine = this.machines.find((one) => one.host === host)
      assert(machine !== undefined, `${this.#page}:${line} needs the machine ${host}`)
      return machine
    })
  }
}
