/* The files of the status page as NUL-terminated strings, which embed.cmake generates. */
#ifndef OC_RPCD_STATUS_PAGE_STATUS_PAGE_FILES_H
#define OC_RPCD_STATUS_PAGE_STATUS_PAGE_FILES_H

extern const unsigned char status_page_html[], status_page_css[], status_page_js[];

#endif
