// The parts of the run, in groups. CI has one step for each group. The parts of a group have different machines, so
// they run at the same time.
import { checkCluster } from './cluster.ts'
import { checkFiles } from './files.ts'
import { checkInstallation } from './installation.ts'
import type { Site } from './machine.ts'
import { checkNeighbours } from './neighbours.ts'
import { FROM_RABBITMQ } from './pages/from-rabbitmq.ts'
import { remainingPages } from './pages/operator-pages.ts'
import { RECOVERY } from './pages/recovery.ts'
import { isSelected, playAll, type Scenario } from './pages/scenario.ts'
import { STANDBY_SITE } from './pages/standby-site.ts'
import { checkReleasedPackages } from './releases/upgrade.ts'
import { checkSingleMachine } from './single-machine.ts'

/** A part is a function, or the scenarios of some pages. */
type Part = ((site: Site) => Promise<void>) | readonly Scenario[]

export const GROUPS: Readonly<Record<string, Readonly<Record<string, Part>>>> = {
  packages: {
    files: checkFiles,
    installation: checkInstallation,
    neighbours: checkNeighbours,
    single: checkSingleMachine,
    cluster: checkCluster,
  },
  moves: { upgrade: checkReleasedPackages, rabbitmq: FROM_RABBITMQ },
  operation: { pages: remainingPages([...RECOVERY, ...FROM_RABBITMQ, STANDBY_SITE]), standby: [STANDBY_SITE] },
  failures: { recovery: RECOVERY },
}

/** The parts that a word of the command line selects: a group, a part, a page, or a section of a page. */
export function partsNamed(name: string): readonly string[] {
  return Object.entries(GROUPS).flatMap(([group, parts]) =>
    Object.entries(parts)
      .filter(([own, part]) => name === group || name === own || scenariosNamed(part, [name]).length > 0)
      .map(([own]) => own),
  )
}

/** Runs the whole part, unless the command line has selected only some of its pages. */
export function runPart(site: Site, name: string, part: Part): Promise<void> {
  if (typeof part === 'function') return part(site)
  const isWhole = site.names.some((word) => !word.includes('.md') && partsNamed(word).includes(name))
  return playAll(site, isWhole ? part : scenariosNamed(part, site.names))
}

function scenariosNamed(part: Part, names: readonly string[]): readonly Scenario[] {
  return typeof part === 'function' ? [] : part.filter((scenario) => isSelected(scenario, names))
}
