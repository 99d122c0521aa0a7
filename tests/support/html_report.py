"""The HTML report of saved runs, as a file."""

from confman_tui.commands.report_files import report_text, save_report_text


def write_html_report(store, runs):
    return save_report_text(report_text(store, runs, "html"), store, runs, "html", None)
