import Theme from 'vitepress/theme-without-fonts'
import { Diagram } from './diagram.js'
// oxlint-disable-next-line import/no-unassigned-import -- Vite loads stylesheets through imports
import './style.css'

export default { extends: Theme, enhanceApp: ({ app }) => app.component('Diagram', Diagram) }
