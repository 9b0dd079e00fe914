/** `debian` is root on Debian, with the packages that `machine.ts` installs. */
export type Requirement = 'debian' | 'micromamba' | 'loopDevice'

export interface Step {
  readonly name: string
  /** The job of the GitHub workflow that runs the step. */
  readonly job: string
  readonly command: readonly string[]
  /** The usual duration on two cores at 2 GHz. It decides whether the step fits into the remaining time. */
  readonly seconds: number
  /** A step with one core runs beside another such step. */
  readonly cores: 1 | 2
  /** `always`, or the path prefixes whose change requires the step. Otherwise the step runs in rotation. */
  readonly when?: 'always' | readonly string[]
  readonly needs?: readonly Requirement[]
  readonly env?: Readonly<Record<string, string>>
  /** Keeps temporary files on a tmpfs, because every node writes log segments of 64 MiB when it starts. */
  readonly usesTmpfs?: boolean
  /** Starts nodes from a bundle like the package's. */
  readonly usesPackageBundle?: boolean
}
