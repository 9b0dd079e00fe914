// Global setup: bundles the programs once per run, for all projects that start nodes.
import { useBundle } from '@warren/testkit/nodes'

export function setup(): void {
  useBundle()
}
