/** Divides the in-process test files into stages. Cheap stages come first, so that few mutations reach the costly ones. */

export type TestKind = 'short' | 'long' | 'embedded' | 'simulation'

export interface TestFile {
  readonly file: string
  readonly kind: TestKind
}

export interface Stage {
  readonly name: string
  readonly kind: TestKind
  /** Selects by the package of the mutation. Undefined selects all files of the kind. */
  readonly isOwnPackage?: boolean
}

export const STAGES: readonly Stage[] = [
  { name: 'short tests of its package', kind: 'short', isOwnPackage: true },
  { name: 'short tests of other packages', kind: 'short', isOwnPackage: false },
  { name: 'long tests of its package', kind: 'long', isOwnPackage: true },
  { name: 'conformance tests with embedded brokers', kind: 'embedded' },
  { name: 'long tests of other packages', kind: 'long', isOwnPackage: false },
  { name: 'simulator workloads', kind: 'simulation' },
]

const STARTS_EMBEDDED_BROKER = /\bstart(?:Broker|TwoBrokers)\b/

/** `project` is from test/vitest.config.ts. Returns undefined for a test of a script or of real processes only. */
export function kindOf(project: string, file: string, text: string): TestKind | undefined {
  if (file.startsWith('scripts/')) return undefined
  if (file.startsWith('test/sim/')) return 'simulation'
  if (project === 'unit' || project === 'mocking') return 'short'
  if (project === 'exhaustive' || project === 'isolated') return 'long'
  return file.startsWith('test/conformance/') && STARTS_EMBEDDED_BROKER.test(text) ? 'embedded' : undefined
}

export function filesOf(stage: Stage, source: string, testFiles: readonly TestFile[]): readonly string[] {
  return testFiles
    .filter(({ kind }) => kind === stage.kind)
    .map(({ file }) => file)
    .filter(
      (file) => stage.isOwnPackage === undefined || stage.isOwnPackage === (packageOf(file) === packageOf(source)),
    )
}

export function packageOf(file: string): string {
  return file.split('/')[1] ?? ''
}
