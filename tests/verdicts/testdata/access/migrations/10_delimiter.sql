DELIMITER //
begin not atomic call note('delimiter'); end//
DELIMITER ;
