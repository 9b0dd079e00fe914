// Runs the test of a page, or of some of its sections.
import { passed } from '../../containers/programs.ts'
import { Machine, type Site } from '../machine.ts'
import { Reader } from './reader.ts'
import { type Three, ThreeNodes } from './three-nodes.ts'

export interface Scenario {
  readonly page: string
  /** Without them, the scenario covers the whole page. */
  readonly sections?: readonly string[]
  readonly play: (stage: Stage) => Promise<void>
}

export interface Stage {
  readonly site: Site
  readonly reader: Reader
  /** Forms a new cluster of three, and gives its machines to the reader. */
  readonly cluster: () => Promise<Three>
}

/** Plays the scenarios one after the other. A failure does not end the others. */
export async function playAll(site: Site, scenarios: readonly Scenario[]): Promise<void> {
  const nodes = new ThreeNodes(site)
  const failed: string[] = []
  for (const { page, sections, play } of scenarios) {
    const name = sections === undefined ? page : `${page}: ${sections.join('; ')}`
    let machines: readonly Machine[] = []
    try {
      await Reader.follow(page, sections, async (reader) => {
        const cluster = async (): Promise<Three> => {
          const three = await nodes.fresh()
          reader.machines = three
          return three
        }
        await play({ site, reader, cluster }).finally(() => {
          machines = reader.machines
        })
      })
      passed(name)
    } catch (error) {
      failed.push(name)
      console.error(`${name} failed:`, error)
      for (const machine of machines.filter((one) => Machine.running.has(one)))
        console.error(`== ${machine.host}\n${await machine.journal().catch(String)}`)
    }
  }
  await nodes.destroy()
  if (failed.length > 0) throw new Error(`these pages failed:\n${failed.join('\n')}`)
}

/** A name is a page, or a page with the anchor of a section, such as `recovery.md#a-machine-is-lost`. */
export function isSelected({ page, sections = [] }: Scenario, names: readonly string[]): boolean {
  const anchors = sections.map((section) => section.toLowerCase().replaceAll("'", '').replaceAll(' ', '-'))
  return names.includes(page) || anchors.some((anchor) => names.includes(`${page}#${anchor}`))
}
