/**
 * Measures text in terminal columns with string-width. That package builds its Unicode tables when it loads, so it is
 * loaded only for text that is not ASCII. This file is CommonJS because only `require` loads synchronously.
 */
const { stripVTControlCharacters } = require('node:util')

/** In Node 20 the package's time grows with the square of the length: 100,000 characters at once take seconds. */
const slices = /[^]{1,256}/gu

module.exports = (text) => {
  let width = 0
  for (const slice of stripVTControlCharacters(text).match(slices) ?? [])
    width += /^[ -~]*$/.test(slice) ? slice.length : require('string-width').default(slice)
  return width
}
