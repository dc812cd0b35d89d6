/** Keeps the size of the core in docs/internals/core.md true. */

/** The validator of schemas is loaded with the core, but can only refuse. */
const validator = 'src/core/approval/schemas/'

/** Returns the page with the present figures. They are rounded, so that a small edit does not outdate them. */
export function corePage(page, read) {
  const files = read('test/repo/core-files.txt').match(/^\S+/gm)
  const linesOf = (chosen) => {
    const lines = chosen.reduce((sum, file) => sum + read(file).split('\n').length - 1, 0)
    return (Math.round(lines / 1000) * 1000).toLocaleString('en-US')
  }
  const ofValidator = linesOf(files.filter((file) => file.startsWith(validator)))
  const mark = '<!-- `npm run generate` writes the next line. -->\n'
  const [before, after] = page.split(mark)
  const figures = `They load about ${linesOf(files)} lines, counting comments and blank lines. About ${ofValidator} of these are the validator of schemas.`
  return before + mark + after.replace(/.*/, figures)
}
