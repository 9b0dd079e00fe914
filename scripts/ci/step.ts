/** `debian` is root on Debian, with the packages that `machine.ts` installs. */
export type Requirement = 'debian' | 'micromamba' | 'loopDevice'

export interface Step {
  readonly name: string
  /** The job of the nightly GitHub workflow that runs the step. */
  readonly job: string
  readonly command: readonly string[]
  /** The usual duration on two cores at 2 GHz. It limits the merge checks, and bounds a step that hangs. */
  readonly seconds: number
  /** A step with one core runs beside another such step. */
  readonly cores: 1 | 2
  /** Makes the step a merge check: `always`, or if a file with one of these path prefixes has changed. */
  readonly when?: 'always' | readonly string[]
  /**
   * The step runs real processes outside vitest, so a merge check repeats all of it after a failure. The test runner
   * repeats single files by itself, and neither a run on virtual time nor a load run is ever repeated.
   */
  readonly mayRace?: boolean
  readonly needs?: readonly Requirement[]
  readonly env?: Readonly<Record<string, string>>
  /** Keeps temporary files on a tmpfs, because every node writes log segments of 64 MiB when it starts. */
  readonly usesTmpfs?: boolean
  /** Starts nodes from a bundle like the package's. */
  readonly usesPackageBundle?: boolean
}
