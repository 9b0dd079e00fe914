// Preloaded into `npm install`. npm skips an optional package whose "engines" field excludes the Node.js that runs npm,
// and has no option to prevent that. The packages will run on Node.js 26, so that is the version that npm must check.
if (Number(process.versions.node.split('.')[0]) < 26) Object.defineProperty(process, 'version', { value: 'v26.99.0' })
