// Runs one step of the release workflow: `status`, `tag`, `release FILE...` or `latest`. It needs no installed package.
import { execFileSync } from 'node:child_process'
import { isPublished, moveLatest, publishRelease, type Release, type Run, tagCommit } from './publication.ts'

const run: Run = (program, args) =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })

function variable(name: string): string {
  const value = process.env[name]
  if (value === undefined || value === '') throw new Error(`The environment variable ${name} is not set.`)
  return value
}

const repository = variable('GITHUB_REPOSITORY')
const release: Release = {
  version: variable('VERSION'),
  commit: variable('COMMIT'),
  image: `ghcr.io/${repository.toLowerCase()}`,
  repositoryUrl: `${variable('GITHUB_SERVER_URL')}/${repository}`,
}

const [step, ...files] = process.argv.slice(2)
if (step === 'status') console.log(`published=${isPublished(run, release.version)}\nimage=${release.image}`)
else if (step === 'tag') tagCommit(run, release)
else if (step === 'release' && files.length > 0) publishRelease(run, release, files)
else if (step === 'latest') moveLatest(run, release)
else throw new Error('Usage: publish.ts status | tag | release FILE... | latest')
