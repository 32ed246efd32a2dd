import { inBrowser } from 'vitepress'
import Theme from 'vitepress/theme-without-fonts'
import { Diagram } from './diagram.js'
import { keepScrollTarget } from './scroll.js'
// oxlint-disable-next-line import/no-unassigned-import -- Vite loads stylesheets through imports
import './style.css'

export default {
  extends: Theme,
  enhanceApp({ app, router }) {
    app.component('Diagram', Diagram)
    if (inBrowser) keepScrollTarget(router)
  },
}
