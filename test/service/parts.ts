// The parts of the run. Each has its own machines, so they run at the same time.
import { checkCluster } from './cluster.ts'
import { checkFiles } from './files.ts'
import type { Site } from './machine.ts'
import { checkNeighbours } from './neighbours.ts'
import { checkSingleMachine } from './single-machine.ts'

export const PARTS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  files: checkFiles,
  neighbours: checkNeighbours,
  single: checkSingleMachine,
  cluster: checkCluster,
}
